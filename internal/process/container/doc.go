// Package container tells users of macOS and Windows how to run a search in the image of deploy/devcontainer.
//
// Command returns one line for a shell. It builds the image with this program's version, mounts the project, and
// repeats the user's command there. The package only formats that line, and never contacts a container engine.
//
// Folders in the arguments may not exist in the container if they are outside of the project.
//
//simvet:outside it reads the arguments and the folder of this process
package container
