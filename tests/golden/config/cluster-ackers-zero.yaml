cluster: shop
flavour: mysql
durability: lossless
ackers: 0
credentials: {defaults_file: /etc/regent/shop.cnf}
servers:
  - {name: db1, address: "db1:3306", role: master}
  - {name: db2, address: "db2:3306", role: backup}
  - {name: db3, address: "db3:3306", role: replica}
