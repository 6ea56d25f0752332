package dockerapi

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// This file reads the option files and the arguments of a container of MySQL or MariaDB.

var (
	mysqlOptionFile = regexp.MustCompile(
		`^/etc/(mysql/)?my\.cnf$|^/etc/(mysql/(mariadb\.)?conf\.d|my\.cnf\.d)/[^/]+\.cnf$`)
	mysqlServerGroup = regexp.MustCompile(`^\[(mysqld|server|mariadbd?)\]`)
	// ignoredMySQLSetting matches settings about the machine, which the simulation decides, and about where the log
	// goes. It also matches the choice of a password plugin, which the installed server may lack.
	ignoredMySQLSetting = regexp.MustCompile(`^(bind_address|datadir|tmpdir|socket|pid_file|user|log_error|console|` +
		`secure_file_priv|(general|slow_query)_log(_file)?|(skip_)?(name_resolve|host_cache|ssl)|mysqlx.*|` +
		`innodb_(flush_method|use_native_aio|buffer_pool_size|log_file_size|redo_log_capacity)|` +
		`default_authentication_plugin|authentication_policy|mysql_native_password)$`)
	// outsideMySQLSetting matches settings that need files from outside, or change how the server is reached. They are
	// refused.
	outsideMySQLSetting = regexp.MustCompile(`^(defaults_.*|init_file|plugin_.*|early_plugin_load|wsrep.*|` +
		`skip_networking|skip_grant_tables|daemonize)$`)
	mysqlTLSSetting = regexp.MustCompile(`^(ssl_.*|tls_.*|require_secure_transport)$`)
)

// mysqlSettings returns the settings from the option files, then from the command. Each is name=value, or a name.
func (c *container) mysqlSettings() (settings []string, err error) {
	var given []string
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		if mysqlOptionFile.MatchString(name) {
			given = append(given, parseOptionFile(c.files[name].content)...)
		}
	}
	args, err := c.serverArgs("mysqld", "mariadbd")
	if err != nil {
		return nil, err
	}
	for i, arg := range args {
		switch option, isOption := strings.CutPrefix(arg, "--"); {
		case isOption:
			given = append(given, option)
		case i > 0 && strings.HasPrefix(args[i-1], "--") && !strings.Contains(args[i-1], "=") &&
			!strings.HasPrefix(arg, "-"):
			given[len(given)-1] += "=" + arg
		default:
			return nil, refuse("the argument %q of %s", arg, c.image.Product)
		}
	}
	for _, setting := range given {
		name, value, _ := strings.Cut(setting, "=")
		name = strings.TrimPrefix(strings.ReplaceAll(strings.ToLower(name), "-", "_"), "loose_")
		switch {
		case ignoredMySQLSetting.MatchString(name):
		case mysqlTLSSetting.MatchString(name):
			return nil, refuse("TLS for MySQL and MariaDB")
		case outsideMySQLSetting.MatchString(name), strings.Contains(value, "/"), strings.Contains(value, ".."):
			return nil, refuse("the setting %s of %s, which needs a file or changes how it is reached",
				name, c.image.Product)
		default:
			settings = append(settings, setting)
		}
	}
	return settings, nil
}

// optionLine matches a line of an option file. Its groups are the name, and the value in double quotes, in single
// quotes, or without quotes.
var optionLine = regexp.MustCompile(`^([\w.-]+)\s*(?:=\s*(?:"([^"]*)"|'([^']*)'|([^#]*)))?`)

// parseOptionFile returns the settings that a file has for the server. The usual folders are read in any case, so it
// ignores !include and !includedir.
func parseOptionFile(content string) (settings []string) {
	isForServer := false
	for line := range strings.Lines(content) {
		line = strings.TrimSpace(line)
		switch match := optionLine.FindStringSubmatch(line); {
		case strings.HasPrefix(line, "["):
			isForServer = mysqlServerGroup.MatchString(strings.ToLower(line))
		case match == nil || !isForServer:
		case strings.Contains(match[0], "="):
			settings = append(settings, match[1]+"="+match[2]+match[3]+strings.TrimSpace(match[4]))
		default:
			settings = append(settings, match[1])
		}
	}
	return settings
}
