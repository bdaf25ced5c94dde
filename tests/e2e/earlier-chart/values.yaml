# The image of the front-end.
image: ""
# The image of MariaDB. Without it, the front-end uses SQLite.
databaseImage: ""
