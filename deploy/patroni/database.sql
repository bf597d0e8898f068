-- Patroni runs this once, when it creates the cluster.
CREATE ROLE winecellar LOGIN CREATEDB PASSWORD '@SITE_PASSWORD@';  -- CREATEDB: to try a backup in a second database
GRANT pg_read_all_stats TO winecellar;  -- so that `doctor` sees the standbys, and `status` other roles' sessions
CREATE DATABASE winecellar OWNER winecellar;
