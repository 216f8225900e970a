node: m1
listen: 127.0.0.1:7401
data_dir: /var/lib/regent
insecure_loopback: true
hooks: [{name: a, at: pre-failover, run: /bin/true, yields: true}]
