- mysql_db: name=shop encoding=latin1 login_unix_socket=/run/mysqld/mysqld.sock
- mysql_user: name=shop password={{ word }} priv=shop.*:SELECT,INSERT login_unix_socket=/run/mysqld/mysqld.sock
- become_user: postgres
  block:
    - postgresql_user: name=shop password={{ word }} role_attr_flags=CREATEDB
    - postgresql_db: name=shop
    - postgresql_ext: name=citext db=shop
    - postgresql_privs: db=shop type=database roles=shop privs=CREATE
