package guest

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

// standbyConf is what pg_basebackup --write-recovery-conf adds. The name of the standby is that of its node.
const standbyConf = "primary_conninfo = 'host=%s application_name=%s user=postgres " +
	"sslmode=disable gssencmode=disable'\n"

// MakeStandby turns the files with which a primary has first started into those of a standby. They are those of a
// server that was shut down, and so a base backup. The primary has kept all later WAL: see wal_keep_size.
//
// The settings are in a file, so that ALTER SYSTEM can point the standby to another primary.
func (f *Folder) MakeStandby(name, primary string) error {
	slots, err := filepath.Glob(filepath.Join(f.Data(), "pg_replslot", "*")) // A base backup has none.
	for _, slot := range slots {
		err, f.used = errors.Join(err, os.RemoveAll(slot)), true
	}
	return errors.Join(err, f.appendFile("standby.signal", ""),
		f.appendFile("postgresql.auto.conf", fmt.Sprintf(standbyConf, primary, name)))
}

// WithoutStandbys returns the arguments of PostgreSQL while its snapshot is made. No commit waits for a standby then,
// and the snapshot has no WAL from before its last checkpoint.
func WithoutStandbys(args []string) []string {
	return slices.Concat(args, []string{"-c", "synchronous_standby_names=", "-c", "wal_keep_size=0"})
}

// standbyLimits matches the settings that a standby must not have lower than the server that has last used its files.
var standbyLimits = regexp.MustCompile(
	`(?i)^max[-_](connections|worker[-_]processes|wal[-_]senders|locks[-_]per[-_]transaction)=`)

// limitsStandbys reports whether the snapshot of a server must be made with its arguments, even without migrations.
func limitsStandbys(args []string) bool { return slices.ContainsFunc(args, standbyLimits.MatchString) }

// redisConfig is the configuration file of Redis and of Sentinel, which both rewrite it at a failover.
const redisConfig = "redis.conf"

// Configure gives Redis a configuration file in a folder, and returns the program that reads it.
func (p *Program) Configure(f *Folder, config string) (*Program, error) {
	configured := *p
	configured.args = slices.Concat([]string{redisConfig}, p.args) // It must be the first argument.
	return &configured, f.appendFile(redisConfig, config)
}

// appendFile adds text to a file in the working folder, before the server first starts.
func (f *Folder) appendFile(name, text string) error {
	path := filepath.Join(f.Data(), name)
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errors.Join(os.WriteFile(path, append(content, text...), 0o600), handOver(path))
}
