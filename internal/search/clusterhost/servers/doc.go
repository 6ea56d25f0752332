// Package servers finds the installed databases, and prepares the files and arguments with which package guest runs
// them. Prepared files are the same wherever they are made: the server has a fixed seed and virtual time meanwhile.
//
// Find returns a Server, whose Engine knows the settings, migrations and logins of its database. RunSetup runs the
// command of --setup against servers. That command is an ordinary process, so the files that it leaves may differ each
// time.
//
//simvet:outside it runs processes
package servers
