package guest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/windtunnel/windtunnel/internal/abi/control"
)

// The values of Program.Name for the two servers that speak the protocol of MySQL.
const (
	NameMySQL   = "MySQL"
	NameMariaDB = "MariaDB"
)

// mysqlBinaries are the names of these servers. Distributions install them in a folder that only root has in PATH.
var (
	mysqlBinaries    = []string{"mysqld", "mariadbd"}
	distributedMySQL = strings.Fields("/usr/sbin/mysqld /usr/sbin/mariadbd /usr/libexec/mysqld /usr/libexec/mariadbd")
)

// The arguments keep a server in its folder, and make its files few and small. None of them changes what a transaction
// sees, or what survives a power cut. A server ignores a "loose" one that its version lacks.
var (
	sharedMySQLArgs = strings.Fields(`--no-defaults --datadir=./ --tmpdir=./ --socket= --pid-file=server.pid
		--bind-address=0.0.0.0 --skip-name-resolve --character-set-server=utf8mb4 --performance-schema=OFF
		--key-buffer-size=64K --table-open-cache=400 --innodb-buffer-pool-size=16M --innodb-log-buffer-size=2M
		--innodb-use-native-aio=OFF --innodb-read-io-threads=1 --innodb-write-io-threads=2 --innodb-purge-threads=1
		--innodb-buffer-pool-dump-at-shutdown=OFF --innodb-buffer-pool-load-at-startup=OFF
		--innodb-autoextend-increment=1 --loose-innodb-flush-method=fsync`)
	mariaDBArgs = strings.Fields(`--innodb-data-file-path=ibdata1:3M:autoextend --innodb-log-file-size=4M
		--innodb-temp-data-file-path=ibtmp1:3M:autoextend --innodb-undo-tablespaces=0 --aria-pagecache-buffer-size=1M
		--loose-innodb-log-file-buffering=ON --loose-innodb-log-file-mmap=OFF --skip-ssl --skip-stack-trace`)
	mySQLArgs = strings.Fields(`--innodb-redo-log-capacity=8M --innodb-doublewrite-pages=4
		--innodb-log-writer-threads=OFF
		--skip-log-bin --loose-mysqlx=OFF --tls-version= --auto-generate-certs=OFF --secure-file-priv=NULL`)
)

// IsMySQL reports whether the program is MySQL or MariaDB.
func (p *Program) IsMySQL() bool {
	return p.major > 0 && (p.Name == NameMySQL || p.Name == NameMariaDB)
}

// FindMySQL returns the first MySQL or MariaDB in PATH, or else the one that a Linux distribution has installed.
func FindMySQL() (*Program, error) {
	return programs.get("mysql", func() (*Program, error) {
		var candidates []string
		for _, folder := range filepath.SplitList(os.Getenv("PATH")) {
			for _, name := range mysqlBinaries {
				candidates = append(candidates, filepath.Join(folder, name))
			}
		}
		for _, binary := range append(candidates, distributedMySQL...) {
			if _, err := exec.LookPath(binary); err == nil && filepath.IsAbs(binary) {
				return inspectMySQL(binary)
			}
		}
		return nil, errors.New("neither MySQL nor MariaDB is installed: install the package mariadb-server-core, " +
			"or add the folder of mysqld or mariadbd to PATH")
	})
}

var mysqlVersion = regexp.MustCompile(`\sVer ((\d+)\.(\d+)\.(\d+))(\S*)`)

func inspectMySQL(binary string) (*Program, error) {
	if !trapsCalls {
		return nil, errors.New("MySQL and MariaDB can be nodes only on amd64, where their system calls are caught")
	}
	binary, err := filepath.EvalSymlinks(binary) // Its other files are near it.
	if err != nil {
		return nil, err
	}
	p := &Program{binary: binary}
	if err := p.checkPreload(); err != nil {
		return nil, err
	}
	printed, err := output(asGuest(exec.Command(p.binary, "--no-defaults", "--version"), "/"))
	if err != nil {
		return nil, err
	}
	return p, p.identifyMySQL(printed)
}

// identifyMySQL fills in the program from what it prints for --version.
func (p *Program) identifyMySQL(printed string) error {
	match := mysqlVersion.FindStringSubmatch(printed)
	if match == nil {
		return fmt.Errorf("%s --version prints no version: %.100q", p.binary, printed)
	}
	p.Version = match[1]
	p.major, _ = strconv.Atoi(match[2]) // It has only digits.
	oldest := "8.0.30"
	p.Name, p.args = NameMySQL, slices.Concat(sharedMySQLArgs, mySQLArgs)
	if strings.Contains(match[5], NameMariaDB) {
		oldest = "10.6.0"
		p.Name, p.args = NameMariaDB, slices.Concat(sharedMySQLArgs, mariaDBArgs)
	}
	if compareNumbered(p.Version, oldest) < 0 {
		return fmt.Errorf("%s is %s %s: install version %s or later", p.binary, p.Name, p.Version, oldest)
	}
	return nil
}

var mysqlSettingName = regexp.MustCompile(`^[a-z][a-z0-9_.]*$`)

// nameOfMySQLSetting returns the name in name=value or --name=value, as SHOW VARIABLES spells it.
func nameOfMySQLSetting(setting string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(setting, "--"), "=")
	return strings.TrimPrefix(strings.ReplaceAll(strings.ToLower(name), "-", "_"), "loose_")
}

// MySQLArgs returns the arguments of MySQL for settings of the form name=value.
func MySQLArgs(settings []string) (args []string, err error) {
	for _, setting := range settings {
		switch name := nameOfMySQLSetting(setting); {
		case !mysqlSettingName.MatchString(name) || strings.HasPrefix(setting, "-"):
			return nil, fmt.Errorf("the setting %q has no valid name: use one such as max_connections", setting)
		case name == "port":
			return nil, fmt.Errorf("the port of MySQL is always %d: each node has its own", control.MySQLPort)
		case slices.Contains([]string{"datadir", "bind_address", "skip_networking", "daemonize"}, name):
			return nil, fmt.Errorf("%s cannot be set: the simulation decides where MySQL runs", name)
		}
		args = append(args, "--"+setting)
	}
	return args, nil
}
