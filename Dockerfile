# windtunnel in a container: docker build -t windtunnel .
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags=-s -o /windtunnel ./cmd/windtunnel && mkdir /empty

# Has certificates and time zones, and no shell.
FROM gcr.io/distroless/static-debian12:nonroot
COPY --from=build /windtunnel /usr/local/bin/windtunnel
# A new volume takes the owner of the folder at which it is mounted.
COPY --from=build --chown=65532:65532 /empty /data
COPY --from=build --chown=65532:65532 /empty /token
WORKDIR /work
ENTRYPOINT ["windtunnel"]
CMD ["--help"]
