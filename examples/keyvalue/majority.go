package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"
)

// answerTime is how long a request waits for a majority of the servers to respond.
const answerTime = 2 * time.Second

// read returns the latest value that a majority has.
func (s server) read(ctx context.Context, key string) (entry, error) {
	latest := entry{Key: key}
	answers, err := s.request(ctx, http.MethodGet, key, nil)
	for _, answer := range answers {
		var e entry
		if err := json.Unmarshal(answer, &e); err != nil {
			return entry{}, err
		}
		if e.newer(latest) {
			latest = e
		}
	}
	return latest, err
}

// write stores a value at a majority.
func (s server) write(ctx context.Context, e entry) error {
	text, err := json.Marshal(e)
	if err != nil {
		return err
	}
	_, err = s.request(ctx, http.MethodPut, e.Key, text)
	return err
}

// request sends a request to all servers, and returns the responses of the first majority.
func (s server) request(ctx context.Context, method, key string, body []byte) ([][]byte, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerTime)
	type result struct {
		answer []byte
		err    error
	}
	results := make(chan result, len(s.all))
	var requests sync.WaitGroup
	for _, server := range s.all {
		requests.Go(func() {
			answer, err := send(ctx, method, server+"/copies/"+url.PathEscape(key), body)
			results <- result{answer, err}
		})
	}
	go func() {
		requests.Wait() // also waits for the requests that the majority does not need
		cancel()
	}()
	var answers [][]byte
	failed := error(nil)
	for range s.all {
		r := <-results
		if r.err != nil {
			failed = r.err
			continue
		}
		answers = append(answers, r.answer)
		if len(answers) > len(s.all)/2 {
			return answers, nil
		}
	}
	return nil, fmt.Errorf("only %d of %d servers answer: %w", len(answers), len(s.all), failed)
}

func send(ctx context.Context, method, url string, body []byte) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, answer)
	}
	return answer, err
}
