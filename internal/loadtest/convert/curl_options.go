package convert

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// option is one of curl's options, and what becomes of it in a job file.
type option struct {
	name       string
	needsValue bool
	convert    func(c *command, value string) error // nil if the option is ignored
	needsNote  bool                                 // a comment in the job file says that the option is ignored
}

// given is an option that a curl command has, with its value.
type given struct {
	*option
	value string
}

// The options of curl are written as in "o/output=": with the short name, if there is one, and with a '=' if they need
// a value. Options without '=' are switches that "no-" turns off.
const (
	// silentOptions are ignored without a comment. They concern what curl prints and stores, how often it tries, and
	// what it does for other protocols.
	silentOptions = `
		a/append alt-svc= basic N/buffer clobber compressed-ssh c/cookie-jar= create-dirs create-file-mode=
		q/disable disable-eprt disable-epsv disallow-username-in-url D/dump-header= egd-file= eprt epsv etag-save=
		expect100-timeout= f/fail fail-early fail-with-body false-start ftp-account= ftp-alternative-to-user=
		ftp-create-dirs ftp-method= ftp-pasv P/ftp-port= ftp-pret ftp-skip-pasv-ip ftp-ssl ftp-ssl-ccc
		ftp-ssl-ccc-mode= ftp-ssl-control ftp-ssl-reqd happy-eyeballs-timeout-ms= hostpubmd5= hostpubsha256= http0.9
		i/include j/junk-session-cookies keepalive keepalive-cnt= keepalive-time= knownhosts= krb= krb4= libcurl=
		l/list-only mail-auth= mail-from= mail-rcpt= mail-rcpt-allowfails npn out-null o/output= output-dir=
		Z/parallel parallel-immediate parallel-max= parallel-max-host= #/progress-bar progress-meter proto=
		proto-redir= pubkey= Q/quote= random-file= raw J/remote-header-name O/remote-name remote-name-all
		R/remote-time remove-on-error retry= retry-all-errors retry-connrefused retry-delay= retry-max-time=
		sasl-authzid= sasl-ir sessionid S/show-error show-headers s/silent skip-existing ssl ssl-allow-beast
		ssl-auto-client-cert ssl-no-revoke ssl-reqd ssl-revoke-best-effort ssl-sessions= 2/sslv2 3/sslv3 stderr=
		styled-output suppress-connect-headers tcp-fastopen tcp-nodelay t/telnet-option= test-duphandle test-event
		tftp-blksize= tftp-no-options tls-earlydata 1/tlsv1 tlsv1.0 tlsv1.1 tlsv1.2 trace= trace-ascii=
		trace-config= trace-ids trace-time B/use-ascii v/verbose wdebug= w/write-out= xattr`

	// notedOptions may change the request, or its way to the target. Job files have no equivalent, so they are ignored
	// with a comment.
	notedOptions = `
		alpn anyauth ca-native capath= cert-status cert-type= ciphers= connect-timeout= crlf crlfile= curves=
		delegation= dns-interface= dns-ipv4-addr= dns-ipv6-addr= dns-servers= doh-cert-status doh-insecure doh-url=
		ech= engine= etag-compare= form-escape haproxy-clientip= haproxy-protocol hsts= http3 http3-only
		ignore-content-length interface= ip-tos= ipfs-gateway= 4/ipv4 6/ipv6 key-type= limit-rate= local-port=
		login-options= max-filesize= metalink mptcp :/next n/netrc netrc-file= netrc-optional noproxy= pass=
		pinnedpubkey= post301 post302 post303 preproxy= proto-default= x/proxy= proxy-anyauth proxy-basic
		proxy-ca-native proxy-cacert= proxy-capath= proxy-cert= proxy-cert-type= proxy-ciphers= proxy-crlfile=
		proxy-digest proxy-header= proxy-http2 proxy-http3 proxy-insecure proxy-key= proxy-key-type= proxy-negotiate
		proxy-ntlm proxy-pass= proxy-pinnedpubkey= proxy-service-name= proxy-ssl-allow-beast
		proxy-ssl-auto-client-cert proxy-tls13-ciphers= proxy-tlsauthtype= proxy-tlspassword= proxy-tlsuser=
		proxy-tlsv1 U/proxy-user= proxy1.0= p/proxytunnel rate= request-target= service-name= sigalgs= socks4=
		socks4a= socks5= socks5-basic socks5-gssapi socks5-gssapi-nec socks5-gssapi-service= socks5-hostname=
		Y/speed-limit= y/speed-time= z/time-cond= tls-max= tls13-ciphers= tlsauthtype= tlspassword= tlsuser= tlsv1.3
		tr-encoding upload-flags= vlan-priority=`
)

// refusedOptions maps the options that cannot be converted to the error message. Without such an option, the request
// would go to another server, or the server would refuse it.
var refusedOptions = map[string]string{
	"K/config=":             "write the options in that file into the command",
	"variable=":             "write its value into the command",
	"resolve=":              toAnotherPlace,
	"connect-to=":           toAnotherPlace,
	"unix-socket=":          "a job's target is a host with a port",
	"abstract-unix-socket=": "a job's target is a host with a port",
	"digest":                noSuchLogin, "ntlm": noSuchLogin, "ntlm-wb": noSuchLogin, "negotiate": noSuchLogin,
	"aws-sigv4=": noSuchLogin, "httpsig-algo=": noSuchLogin, "httpsig-headers=": noSuchLogin,
	"httpsig-key=": noSuchLogin, "httpsig-keyid=": noSuchLogin,
	"h/help": "it sends no request", "M/manual": "it sends no request", "V/version": "it sends no request",
	"dump-ca-embed": "it sends no request",
}

const (
	toAnotherPlace = "the request goes to another address than that of its URL: write that address into the URL, and " +
		"the host into a header, -H 'Host: NAME'"
	noSuchLogin = "job files have basic and bearer authentication"
)

// options has all options of curl by their long names, and shorts has them by their short names.
var options, shorts = func() (byName map[string]*option, byLetter map[byte]*option) {
	byName, byLetter = map[string]*option{}, map[byte]*option{}
	add := func(written string, o option) {
		letter, name, hasLetter := strings.Cut(written, "/")
		if !hasLetter {
			name = letter
		}
		o.name, o.needsValue = strings.CutSuffix(name, "=")
		byName[o.name] = &o
		if hasLetter {
			byLetter[letter[0]] = &o
		}
	}
	for _, written := range strings.Fields(silentOptions) {
		add(written, option{})
	}
	for _, written := range strings.Fields(notedOptions) {
		add(written, option{needsNote: true})
	}
	for written, reason := range refusedOptions {
		add(written, option{convert: func(*command, string) error { return errors.New(reason) }})
	}
	for written, convert := range convertedOptions {
		add(written, option{convert: convert})
	}
	return byName, byLetter
}()

// findOption returns the option with a long name. Like curl, it also accepts an unambiguous prefix.
func findOption(name string) (*option, error) {
	if o := options[name]; o != nil {
		return o, nil
	}
	var alike []string
	for known := range options {
		if name != "" && strings.HasPrefix(known, name) {
			alike = append(alike, known)
		}
	}
	slices.Sort(alike)
	switch len(alike) {
	case 0:
		return nil, fmt.Errorf("--%s: curl has no such option", displayText(name))
	case 1:
		return options[alike[0]], nil
	}
	return nil, fmt.Errorf("--%s: may be --%s", name, strings.Join(alike, " or --"))
}

// arguments are the arguments of a curl command while they are read.
type arguments struct {
	rest  []string
	given []given
	next  bool // --next was read, so the remaining words are another request
}

// parseOptions reads the options of a command up to --next, in their order. A word that is no option is a URL, and is
// returned as the option --url.
func parseOptions(words []string) (*arguments, error) {
	a := &arguments{rest: words}
	for onlyAddresses := false; len(a.rest) > 0; {
		word := a.rest[0]
		var err error
		switch {
		case onlyAddresses || !strings.HasPrefix(word, "-"):
			err = a.takeValue(options["url"], word)
		case word == "--":
			onlyAddresses, a.rest = true, a.rest[1:]
		case strings.HasPrefix(word, "--"):
			a.rest = a.rest[1:]
			err = a.long(word[2:])
		default:
			a.rest = a.rest[1:]
			err = a.shorts(word)
		}
		if err != nil {
			return nil, err
		}
		if last := len(a.given) - 1; last >= 0 && a.given[last].name == "next" {
			a.given, a.next = a.given[:last], true
			return a, nil
		}
	}
	return a, nil
}

func (a *arguments) add(o *option, value string) { a.given = append(a.given, given{o, value}) }

// takeValue adds an option whose value is the next word.
func (a *arguments) takeValue(o *option, written string) error {
	if len(a.rest) == 0 {
		return fmt.Errorf("the curl command ends after %s, which needs a value", displayText(written))
	}
	a.add(o, a.rest[0])
	a.rest = a.rest[1:]
	return nil
}

// long reads name, name=value or no-name.
func (a *arguments) long(word string) error {
	name, value, hasValue := strings.Cut(word, "=")
	positive, isOff := strings.CutPrefix(name, "no-")
	if strings.HasPrefix(name, "expand-") {
		return fmt.Errorf("--%s: write the value of its variable into the command", name)
	}
	o, err := findOption(positive)
	switch {
	case err != nil:
		return err
	case isOff && o.needsValue:
		return fmt.Errorf("--%s: curl has no such option", name)
	case isOff:
		a.given = slices.DeleteFunc(a.given, func(g given) bool { return g.option == o })
	case hasValue && !o.needsValue:
		return fmt.Errorf("--%s: takes no value", name)
	case o.needsValue && !hasValue:
		return a.takeValue(o, "--"+name)
	default:
		a.add(o, value)
	}
	return nil
}

// shorts reads -s, -sSL or -XPOST.
func (a *arguments) shorts(word string) error {
	for i := 1; i < len(word) || i == 1; i++ {
		if i == len(word) || shorts[word[i]] == nil {
			return fmt.Errorf("%s: curl has no such option", displayText(word))
		}
		o, rest := shorts[word[i]], word[i+1:]
		switch {
		case !o.needsValue:
			a.add(o, "")
		case rest != "":
			a.add(o, rest)
			return nil
		default:
			return a.takeValue(o, word)
		}
	}
	return nil
}
