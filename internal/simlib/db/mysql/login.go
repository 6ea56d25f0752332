package mysql

import (
	"bytes"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/windtunnel/windtunnel/internal/simlib/db/dbwire"
)

// User is the account with which windtunnel itself logs in to a MySQL. It has all privileges and no password, so a
// test may change root as it likes.
const User = "windtunnel"

// Login is an account, and the database that its session begins in. The database may be empty.
type Login dbwire.Login

// The default authentication plugins of MariaDB and MySQL.
const (
	nativePlugin  = "mysql_native_password"
	cachingPlugin = "caching_sha2_password"
)

// Connect logs in to a database as User.
func Connect(conn io.ReadWriteCloser, database string) (*Session, error) {
	return Login{User: User, Database: database}.Connect(conn)
}

// Connect logs in.
func (l Login) Connect(conn io.ReadWriteCloser) (*Session, error) {
	// Messages of caching_sha2_password: the server's marker for more data, its two replies to a password hash, and the
	// client's request for the public key.
	const moreData, accepted, needsPassword, asksForKey = 1, "\x01\x03", "\x01\x04", 2
	s := &Session{conn: conn}
	var salt []byte
	for {
		sequence, body, err := s.receive()
		var response []byte
		switch {
		case err != nil:
			return nil, err
		case body.begins(headOK):
			return s, nil
		case body.begins(headGreeting):
			salt = saltOf(body)
			response, err = l.request(salt)
		case body.begins(headEOF): // The account has another plugin.
			body.take(1)
			plugin := body.string()
			salt = bytes.TrimSuffix(body, []byte{0})
			response, err = l.proof(plugin, salt)
		case string(body) == accepted:
			continue
		case string(body) == needsPassword:
			response = []byte{asksForKey}
		case body.begins(moreData):
			response, err = l.encrypted(body[1:], salt)
		default:
			err = errors.New("the server does not speak the protocol of MySQL")
		}
		if err == nil {
			_, err = conn.Write(appendPackets(nil, sequence+1, response))
		}
		if err != nil {
			return nil, err
		}
	}
}

// saltOf returns the salt in a server's greeting. It skips the capability flags, because every server supports the
// capabilities that this client asks for.
func saltOf(greeting payload) []byte {
	const id, firstPart, between, secondPart = 4, 8, 19, 12 // sizes of the greeting's fields, in bytes
	greeting.string()                                       // the version
	greeting.take(id)
	first := greeting.take(firstPart)
	greeting.take(between)
	return slices.Concat(first, greeting.take(secondPart))
}

// request returns the response to the greeting.
func (l Login) request(salt []byte) ([]byte, error) {
	const (
		capabilities = capLongPassword | capDatabase | capProtocol41 | capTransactions | capSecureLogin |
			capMultiStatements | capMultiResults | capPluginLogin
		maxMessage, utf8mb4, reserved = 1 << 30, 45, 23
	)
	proof, err := l.proof(nativePlugin, salt)
	request := binary.LittleEndian.AppendUint32(nil, capabilities)
	request = append(binary.LittleEndian.AppendUint32(request, maxMessage), utf8mb4)
	return slices.Concat(request, make([]byte, reserved), []byte(l.User+"\x00"), []byte{byte(len(proof))}, proof,
		[]byte(l.Database+"\x00"+nativePlugin+"\x00")), err
}

// proof returns the authentication response with which the client shows a plugin that it knows the password.
func (l Login) proof(plugin string, salt []byte) ([]byte, error) {
	var hashed, mask []byte
	switch {
	case l.Password == "":
	case plugin == nativePlugin:
		once := sha1.Sum([]byte(l.Password))
		twice := sha1.Sum(once[:])
		salted := sha1.Sum(slices.Concat(salt, twice[:]))
		hashed, mask = once[:], salted[:]
	case plugin == cachingPlugin:
		once := sha256.Sum256([]byte(l.Password))
		twice := sha256.Sum256(once[:])
		salted := sha256.Sum256(slices.Concat(twice[:], salt))
		hashed, mask = once[:], salted[:]
	default:
		return nil, fmt.Errorf("the account %s has the plugin %s, which is not supported", l.User, plugin)
	}
	subtle.XORBytes(hashed, hashed, mask)
	return hashed, nil
}

// encrypted returns the password encrypted with the server's public key. The padding is fixed, so that runs are
// deterministic. That is safe because only a simulated server receives it.
func (l Login) encrypted(keyText, salt []byte) ([]byte, error) {
	block, _ := pem.Decode(keyText)
	if block == nil || len(salt) == 0 {
		return nil, errors.New("the server has sent no public key")
	}
	parsed, err := x509.ParsePKIXPublicKey(block.Bytes)
	key, isRSA := parsed.(*rsa.PublicKey)
	if !isRSA {
		return nil, errors.Join(errors.New("the server's public key is not one of RSA"), err)
	}
	password := []byte(l.Password + "\x00")
	for i := range password {
		password[i] ^= salt[i%len(salt)]
	}
	return rsa.EncryptOAEP(sha1.New(), bytes.NewReader(make([]byte, sha1.Size)), key, password, nil)
}
