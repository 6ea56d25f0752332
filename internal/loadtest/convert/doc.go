// Package convert makes job files of requests that other tools have recorded or describe: curl commands, as browsers
// copy them, HAR files, vegeta's targets, descriptions of APIs and Postman collections.
//
//	Curl      converts a command line
//	HAR       converts what a browser has recorded
//	Vegeta    converts targets
//	OpenAPI   converts the description of an API
//	Postman   converts a collection
//
// What cannot be taken over is said in a comment of the job file.
//
//simvet:outside it reads files of users
package convert
