# Makes the StatefulSet of etcd.yaml behave like the common chart from its version 11. An empty member asks the others, and takes the
# place of its old self. One with data starts on trial if two others are healthy, and deletes its data if that fails.
spec:
  template:
    spec:
      containers:
      - name: etcd
        image: registry.test/etcd-shell:local
        command:
        - sh
        - -c
        - |
          others=$(echo "$ETCD_INITIAL_CLUSTER" | tr , '\n' | grep -v "^$POD=" | sed 's/.*=//; s/2380/2379/')
          ask() { etcdctl --endpoints "$(echo $others | tr ' ' ,)" --dial-timeout 1s --command-timeout 2s "$@"; }
          if [ -d "$ETCD_DATA_DIR/member" ] && ask endpoint health; then
            log=/var/lib/etcd/trial.log failed='permanently removed|ID mismatch|"level":"fatal"'
            etcd >$log 2>&1 &
            until grep -qE "established TCP streaming connection|$failed" $log; do sleep 0.2; done
            kill $! && wait
            if grep -E "$failed" $log; then rm -rf "$ETCD_DATA_DIR" && touch /var/lib/etcd/deleted; fi
          fi
          if [ ! -d "$ETCD_DATA_DIR/member" ] && members=$(ask member list); then
            old=$(echo "$members" | grep "$ETCD_INITIAL_ADVERTISE_PEER_URLS" | cut -d , -f 1)
            [ -z "$old" ] || ask member remove "$old" || exit
            added=$(ask member add "$POD" --peer-urls "$ETCD_INITIAL_ADVERTISE_PEER_URLS") || exit
            eval "$(echo "$added" | grep ^ETCD_)"
          fi
          exec etcd
