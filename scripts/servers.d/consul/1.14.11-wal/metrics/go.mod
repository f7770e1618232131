module github.com/hashicorp/go-metrics

go 1.20

require github.com/armon/go-metrics v0.4.1
