// Adds 1 to a balance for each POST, with node:http and a pool of pg.
const crypto = require('node:crypto');
const http = require('node:http');
const { Pool } = require('pg');

const read = 'SELECT balance FROM accounts' + (process.argv.includes('--lock') ? ' FOR UPDATE' : '');

// Without these listeners, a broken connection would end the process.
const pool = new Pool({ connectionString: 'postgres://postgres@db/app' });
pool.on('error', (error) => console.error(error.message));
pool.on('connect', (db) => db.on('error', (error) => console.error(error.message)));

async function deposit() {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    const { rows } = await db.query(read);
    await db.query('UPDATE accounts SET balance = $1', [rows[0].balance + 1]);
    await db.query('COMMIT');
    db.release();
  } catch (error) {
    db.release(error);
    throw error;
  }
}

http.createServer(async (request, response) => {
  try {
    await deposit();
    response.setHeader('X-Receipt', crypto.randomUUID()); // It follows from the seed of the run.
    response.end('done');
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
}).listen(8080);
