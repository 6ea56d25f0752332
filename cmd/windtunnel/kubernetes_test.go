//go:build unix

package main

import (
	"cmp"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/windtunnel/windtunnel/internal/dev/etcdcluster"
	"github.com/windtunnel/windtunnel/internal/dev/need"
	"github.com/windtunnel/windtunnel/internal/process/group"
)

// manifest is one object of a file in deploy/kubernetes.
type manifest struct {
	APIVersion string `yaml:"apiVersion"`
	Kind       string
	Metadata   struct{ Name, Namespace string }
	Spec       struct {
		Completions int
		Template    struct {
			Spec struct {
				Containers []struct {
					Command []string
					Env     []struct{ Name, Value string }
				}
			}
		}
	}
	text string
}

func readManifests(t *testing.T, pattern string) (all []manifest) {
	t.Helper()
	paths, err := filepath.Glob("../../deploy/kubernetes/" + pattern)
	require.NoError(t, err)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			m := manifest{text: document}
			require.NoError(t, yaml.Unmarshal([]byte(document), &m), path)
			all = append(all, m)
		}
	}
	return all
}

// The test runs the scripts of the Kubernetes Jobs with a fake windtunnel, which prints its arguments and exits as if
// it had found a bug.
func TestTheJobsRunTheirShardAndTheMerge(t *testing.T) {
	need.Program(t, "sh")
	bin, data := t.TempDir(), t.TempDir()
	const mock = "#!/bin/sh\necho \"$@\"\nexit 1\n"
	require.NoError(t, os.WriteFile(filepath.Join(bin, "windtunnel"), []byte(mock), 0o700))
	require.NoError(t, os.Mkdir(filepath.Join(data, "merged"), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(data, "merged", "kept.json"), nil, 0o600))
	run := func(job manifest) (string, error) {
		container := job.Spec.Template.Spec.Containers[0]
		c := exec.Command(container.Command[0], container.Command[1:]...)
		for _, variable := range container.Env {
			c.Env = append(c.Env, variable.Name+"="+variable.Value)
		}
		c.Env = append(c.Env, "PATH="+bin+":"+os.Getenv("PATH"), "DATA="+data,
			"JOB_COMPLETION_INDEX=0", "JOB_UID=5f1c0d2e-77aa-4b0c-9d11-0123456789ab")
		out, err := c.Output()
		if len(out) > 0 {
			// The real windtunnel must accept the arguments that the fake has printed.
			requireValidArgs(t, job.Metadata.Name, strings.Fields(string(out)))
		}
		return string(out), err
	}
	job := readManifests(t, "shards.yaml")[1]
	args, err := run(job)
	require.NoError(t, err)
	require.Contains(t, args, fmt.Sprintf(" --shard 1/%d --seed-of 5f1c0d2e77aa", job.Spec.Completions))
	require.FileExists(t, filepath.Join(data, "shards", "1", "kept.json"))
	args, err = run(readManifests(t, "merge.yaml")[0])
	require.Error(t, err)
	require.Equal(t, fmt.Sprintf("merge %s/shards/1 --out %[1]s/merged\n", data), args)

	_, err = run(readManifests(t, "merge.yaml")[0])
	require.EqualError(t, err, "exit status 4", "no shard has run since the last merge")
	_, err = run(job)
	require.NoError(t, err)
	_, err = run(readManifests(t, "merge.yaml")[0])
	require.EqualError(t, err, "exit status 1")
}

// Pods have a restricted security context, and Services publish the addresses of pods before they are ready.
func TestPodsAreRestrictedAndReachableAtOnce(t *testing.T) {
	restricted := []string{
		"allowPrivilegeEscalation: false", "runAsNonRoot: true", "capabilities: {drop: [ALL]}",
		"seccompProfile: {type: RuntimeDefault}",
	}
	needs := map[string][]string{
		"Service": {"publishNotReadyAddresses: true"}, "Deployment": restricted, "Job": restricted,
	}
	for _, m := range readManifests(t, "*.yaml") {
		if strings.Contains(m.text, "persistentVolumeClaim:") {
			require.Contains(t, m.text, "fsGroup: 65532", "%s cannot write to its volume", m.Metadata.Name)
		}
		for _, setting := range needs[m.Kind] {
			require.Contains(t, m.text, setting, m.Metadata.Name)
		}
	}
}

// apiServer is a kube-apiserver on loopback, without controllers or nodes.
type apiServer struct{ address, token, folder string }

func startAPIServer(t *testing.T) apiServer {
	t.Helper()
	etcd, err := etcdcluster.Start(t.Context(), 1)
	require.NoError(t, err)
	t.Cleanup(etcd.Close)
	s := apiServer{address: need.FreeAddress(), token: rand.Text(), folder: t.TempDir()}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	for name, text := range map[string][]byte{
		"key":    pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}),
		"tokens": []byte(s.token + ",test,1,system:masters\n"),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(s.folder, name), text, 0o600))
	}
	_, port, _ := net.SplitHostPort(s.address)
	c := exec.Command("kube-apiserver", "--etcd-servers=http://"+strings.TrimPrefix(etcd.Endpoints()[0], "http://"),
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--secure-port="+port, "--cert-dir=.",
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24", "--token-auth-file=tokens",
		"--authorization-mode=RBAC", "--service-account-issuer=test", "--service-account-key-file=key",
		"--service-account-signing-key-file=key")
	c.Dir, c.Stderr = s.folder, t.Output()
	require.NoError(t, group.Guard(c))
	require.NoError(t, c.Start())
	t.Cleanup(func() {
		_ = c.Process.Kill()
		_ = c.Wait()
	})
	require.Eventually(t, func() bool {
		ready, _, _ := s.request(http.MethodGet, "/readyz", "")
		hasNamespace, _, _ := s.request(http.MethodGet, "/api/v1/namespaces/default", "")
		return ready == http.StatusOK && hasNamespace == http.StatusOK
	}, 3*time.Minute, 200*time.Millisecond)
	return s
}

// request returns the status 0, and the error as the body, if there is no response.
func (s apiServer) request(method, path, body string) (status int, response, warning string) {
	certificate, _ := os.ReadFile(filepath.Join(s.folder, "apiserver.crt")) // the server writes it when it starts
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	client := http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true,
	}}
	request, err := http.NewRequest(method, "https://"+s.address+path, strings.NewReader(body))
	if err != nil {
		return 0, err.Error(), ""
	}
	request.Header.Set("Authorization", "Bearer "+s.token)
	request.Header.Set("Content-Type", "application/yaml")
	got, err := client.Do(request)
	if err != nil {
		return 0, err.Error(), ""
	}
	defer got.Body.Close()
	text, _ := io.ReadAll(got.Body)
	return got.StatusCode, string(text), got.Header.Get("Warning")
}

// create creates an object with strict validation, so that the server refuses unknown fields.
func (s apiServer) create(m manifest) (status int, response, warning string) {
	path := "/apis/" + m.APIVersion
	if m.APIVersion == "v1" {
		path = "/api/v1"
	}
	if m.Kind != "Namespace" {
		path += "/namespaces/" + cmp.Or(m.Metadata.Namespace, "default")
	}
	resource := strings.Replace(strings.ToLower(m.Kind)+"s", "policys", "policies", 1)
	return s.request(http.MethodPost, path+"/"+resource+"?fieldValidation=Strict", m.text)
}

func TestKubernetesAcceptsTheManifests(t *testing.T) {
	need.Full(t)
	need.Program(t, "kube-apiserver")
	need.Program(t, "etcd")
	s := startAPIServer(t)
	shards := readManifests(t, "shards.yaml")[1]
	for _, mistake := range [][2]string{{"parallelism:", "pods:"}, {"Mode: Indexed", "Mode: NonIndexed"}} {
		wrong := shards
		wrong.text = strings.Replace(shards.text, mistake[0], mistake[1], 1)
		status, response, _ := s.create(wrong)
		require.Contains(t, []int{http.StatusBadRequest, http.StatusUnprocessableEntity}, status, response)
	}
	all := readManifests(t, "*.yaml")
	require.Len(t, all, 11)
	for _, m := range all {
		status, response, warning := s.create(m)
		require.Equal(t, http.StatusCreated, status, response)
		require.Empty(t, warning, m.Metadata.Name)
		// The Job of the shards takes its seed from the label that is checked here.
		if m.Metadata.Name == shards.Metadata.Name {
			require.Regexp(t,
				`"template":\{"metadata":\{[^}]*"batch.kubernetes.io/controller-uid":"[0-9a-f-]{36}"`, response)
		}
	}
}
