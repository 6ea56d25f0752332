// Package convert makes job files from requests that other tools have recorded or describe: curl commands (as
// browsers copy them), HAR files, vegeta's targets, descriptions of APIs and Postman collections.
//
//	Curl      converts a command line
//	HAR       converts what a browser has recorded
//	Recorder  is a proxy that converts the requests that pass through it
//	Vegeta    converts targets
//	OpenAPI   converts the description of an API
//	Postman   converts a collection
//
// What cannot be converted is named in a comment of the job file, and never guessed. For descriptions and collections
// that holds by construction: they are read as a tree that records which fields were used (node), and all other fields
// are reported. If the user names a target URL, the job sends no request anywhere else.
//
//simvet:outside it reads files of users, and forwards their requests
package convert
