# Vault as the entry script of the maker's image starts it: with the settings of VAULT_LOCAL_CONFIG. A Shamir seal. JOINS has its retry_join.
name: secrets
x-vault: &vault
  image: registry.test/vault:local
  pull_policy: never
  restart: unless-stopped
  command:
  - sh
  - -ec
  - |
    mkdir -p /vault/config
    echo "$$VAULT_LOCAL_CONFIG" >/vault/config/local.json
    exec vault server -config=/vault/config
x-settings: &settings
  VAULT_LOCAL_CONFIG: >-
    {"disable_mlock": true, "storage": {"raft": {"path": "/vault/file" ${JOINS-}}},
    "listener": [{"tcp": {"address": "0.0.0.0:8200", "tls_disable": true}}]}
services:
  vault1:
    <<: *vault
    environment: {<<: *settings, VAULT_RAFT_NODE_ID: vault1, VAULT_API_ADDR: "http://vault1:8200", VAULT_CLUSTER_ADDR: "https://vault1:8201"}
    volumes: ["vault1:/vault/file"]
  vault2:
    <<: *vault
    environment: {<<: *settings, VAULT_RAFT_NODE_ID: vault2, VAULT_API_ADDR: "http://vault2:8200", VAULT_CLUSTER_ADDR: "https://vault2:8201"}
    volumes: ["vault2:/vault/file"]
  vault3:
    <<: *vault
    environment: {<<: *settings, VAULT_RAFT_NODE_ID: vault3, VAULT_API_ADDR: "http://vault3:8200", VAULT_CLUSTER_ADDR: "https://vault3:8201"}
    volumes: ["vault3:/vault/file"]
volumes: {vault1: {}, vault2: {}, vault3: {}}
