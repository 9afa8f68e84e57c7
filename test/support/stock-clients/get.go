// Requests each URL with net/http. See clients.ts for the interface.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(must(os.ReadFile("root.pem")))
	token := os.Getenv("TOKEN")
	if token == "" {
		config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair("client.pem", "client.key"))}
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = config
	client := &http.Client{Transport: transport}
	for _, url := range os.Args[1:] {
		request := must(http.NewRequest(http.MethodGet, url, nil))
		if token != "" {
			request.Header.Set("Authorization", "Bearer "+token)
		}
		response, err := client.Do(request)
		if err != nil {
			fmt.Println(err)
			continue
		}
		response.Body.Close()
		fmt.Println(response.StatusCode)
	}
}
