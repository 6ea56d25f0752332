CREATE TABLE IF NOT EXISTS sessions (token text PRIMARY KEY);
CREATE TABLE IF NOT EXISTS events (id serial PRIMARY KEY, sold int DEFAULT 0, open bool DEFAULT true);
