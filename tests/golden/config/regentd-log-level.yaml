node: m1
listen: 127.0.0.1:7401
data_dir: /var/lib/regent
group: [{name: m1, address: 127.0.0.1:7401}]
insecure_loopback: true
log: {level: wran}
