package dockerapi

import (
	"regexp"
	"slices"
	"strings"
)

// shortOptions maps the one-letter options of the program postgres that take a value to the settings that they set.
var shortOptions = map[string]string{
	"-N": "max_connections", "-B": "shared_buffers", "-p": "port", "-h": "listen_addresses",
}

// postgresSettings returns the container's server settings as name=value. A later entry overrides an earlier entry.
func (c *container) postgresSettings() ([]string, error) {
	args, err := c.serverArgs("postgres")
	if err != nil {
		return nil, err
	}
	var defaults, fromFile, given []string
	if c.usesMD5() || c.env("POSTGRES_HOST_AUTH_METHOD") == "md5" {
		defaults = append(defaults, "password_encryption=md5")
	}
	for _, pair := range [][2]string{{"timezone", "TZ"}, {"port", "PGPORT"}} {
		if value := c.env(pair[1]); value != "" {
			defaults = append(defaults, pair[0]+"="+value)
		}
	}
	for len(args) > 0 {
		var setting string
		if setting, args, err = cutSetting(args); err != nil {
			return nil, err
		}
		name, isFile := strings.CutPrefix(setting, "config_file=")
		if !isFile {
			given = append(given, setting)
			continue
		}
		content, err := c.files.read(name)
		if err != nil {
			return nil, err
		}
		fromFile = parsePostgresConf(content)
	}
	return safeSettings(slices.Concat(defaults, fromFile, given))
}

// cutSetting removes the first option from the arguments of postgres.
func cutSetting(args []string) (setting string, rest []string, err error) {
	switch option := args[0]; {
	case option == "-F":
		return "fsync=off", args[1:], nil
	case option == "-c" && len(args) > 1:
		setting, rest = args[1], args[2:]
	case shortOptions[option] != "" && len(args) > 1:
		setting, rest = shortOptions[option]+"="+args[1], args[2:]
	case strings.HasPrefix(option, "--"), strings.HasPrefix(option, "-c"):
		setting, rest = option[2:], args[1:]
	}
	name, value, ok := strings.Cut(setting, "=")
	if !ok {
		return "", nil, refuse("the argument %q of postgres", args[0])
	}
	return strings.ToLower(strings.ReplaceAll(strings.TrimSpace(name), "-", "_")) + "=" + value, rest, nil
}

var confLine = regexp.MustCompile(`(?m)^[ \t]*([\w.]+)[ \t]*=?[ \t]*(?:'((?:[^'\\\n]|\\.|'')*)'|([^\s#]*))`)

// parsePostgresConf returns the settings of a postgresql.conf.
func parsePostgresConf(content string) (settings []string) {
	unescape := strings.NewReplacer("''", "'", `\'`, "'", `\\`, `\`)
	for _, match := range confLine.FindAllStringSubmatch(content, -1) {
		settings = append(settings, strings.ToLower(match[1])+"="+unescape.Replace(match[2])+match[3])
	}
	return settings
}

var (
	// ignoredSetting matches settings about addresses, paths, memory and the like, which the simulation decides, and
	// about where the log goes.
	ignoredSetting = regexp.MustCompile(`^(listen_addresses|unix_socket_\w+|data_directory|external_pid_file|fsync|` +
		`(dynamic_)?shared_memory_type|huge_pages|max_files_per_process|io_method|jit|logging_collector|` +
		`log_(destination|directory|filename))=|^lc_\w+=en_US`)
	tlsSetting = regexp.MustCompile(`(?i)^ssl=(on|true|yes|1)$`)
	// outsideSetting matches settings that make the server run a program, read a file or connect to another server.
	outsideSetting = regexp.MustCompile(`^(\w+_command|\w+_file|include\w*|primary_conninfo)=.|=.*(/|\.\.)`)
	// textSetting matches settings whose value is not a path, although it may have a slash.
	textSetting = regexp.MustCompile(`^(timezone|log_timezone|log_line_prefix|cluster_name|app\.[\w.]+)=`)
)

// safeSettings drops the settings that the simulation ignores, and returns the rest. It returns a Refusal for TLS, and
// for a setting that names a file, a program or a server.
func safeSettings(all []string) (safe []string, err error) {
	if slices.ContainsFunc(all, tlsSetting.MatchString) {
		return nil, refuse("TLS for PostgreSQL")
	}
	for _, setting := range all {
		switch {
		case ignoredSetting.MatchString(setting), strings.HasPrefix(setting, "ssl_"):
		case outsideSetting.MatchString(setting) && !textSetting.MatchString(setting):
			name, _, _ := strings.Cut(setting, "=")
			return nil, refuse("the setting %s of PostgreSQL, which names a file, a program or a server", name)
		default:
			safe = append(safe, setting)
		}
	}
	return safe, nil
}
