// Package containers has tests that get, or do not get, what they ask of Docker. It needs no library, so it builds fast.
package containers

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
)

// Call posts to the Docker of the environment.
func Call(path, body string) ([]byte, error) {
	host, ok := strings.CutPrefix(os.Getenv("DOCKER_HOST"), "tcp://")
	if !ok {
		_, err := os.Stat("/nonexistent/docker.sock")
		return nil, err
	}
	response, err := http.Post("http://"+host+path, "application/json", strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if response.StatusCode >= 400 {
		return nil, fmt.Errorf("%s: %s", path, data)
	}
	return data, err
}

// Start starts a container whose port 6379 is port 7000 of localhost, and returns its path.
func Start(image string) (string, error) {
	data, err := Call("/containers/create",
		`{"Image":"`+image+`","HostConfig":{"PortBindings":{"6379/tcp":[{"HostPort":"7000"}]}}}`)
	if err != nil {
		return "", err
	}
	var created struct{ ID string }
	if err := json.Unmarshal(data, &created); err != nil {
		return "", err
	}
	_, err = Call("/containers/"+created.ID+"/start", "")
	return "/containers/" + created.ID, err
}

// Ask sends a command to the Redis at a port, and returns the first line of its reply.
func Ask(port, command string) (string, error) {
	conn, err := net.Dial("tcp", "localhost:"+port)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	words := strings.Fields(command)
	request := fmt.Sprintf("*%d\r\n", len(words))
	for _, word := range words {
		request += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
	}
	io.WriteString(conn, request)
	line, _, err := bufio.NewReader(conn).ReadLine()
	return string(line), err
}
