//go:build tools

// Package tools keeps the module of Kubernetes in go.mod: nothing here is compiled.
package tools

import _ "k8s.io/kubernetes/cmd/kube-apiserver"
