#!/bin/sh
# All six nodes share this certificate, so it names all their addresses. It is valid for ten years.
masters="IP:{{host A}},IP:{{host B}},IP:{{host C}}"
replicas="IP:{{host a1}},IP:{{host b1}},IP:{{host c1}}"
openssl req -x509 -newkey rsa:2048 -nodes -days 3650 -subj /CN=redis-cluster \
    -addext "subjectAltName=$masters,$replicas,IP:127.0.0.1" -keyout cluster.key -out cluster.crt
