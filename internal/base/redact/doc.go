// Package redact keeps secrets out of what windtunnel prints and writes for people.
//
//	IsCredential  decides by a name and a value
//	Find          locates the credentials in a URL or a body, and FindInHeader in a header
//	Secrets       puts *** in their place, and in the place of known values wherever they occur
//	Variables     puts the name of an environment variable in their place, for files that people commit
//
// A text may be of any format, or cut off, so nothing is parsed strictly. Each search also looks below the escapes of
// JSON, URLs, forms and HTML.
package redact
