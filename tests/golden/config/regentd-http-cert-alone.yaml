node: m1
listen: 127.0.0.1:7401
data_dir: /var/lib/regent
insecure_loopback: true
http: {listen: 127.0.0.1:7403, users: /etc/u.yaml, cert: /etc/a.crt}
