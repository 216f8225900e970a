cluster: shop
flavour: mariadb
credentials: {defaults_file: /c}
servers:
  - {name: db1, address: db1.example, role: master}
  - {name: db2, address: db1.example:3306, role: backup}
