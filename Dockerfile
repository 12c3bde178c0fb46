# The isthmus binary and nothing else: no shell, no package manager, not root.
#   docker build -t isthmus .
# "make package" builds the same image without Docker, from the same list of files.
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN scripts/image-root.sh /out /etc/ssl/certs/ca-certificates.crt

FROM scratch
COPY --from=build --chown=65532:65532 /out/ /
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/isthmus"]
