//! Adds 1 to a balance for each POST, with a thread for each. It needs no crate, because it has as much of
//! PostgreSQL's protocol as that takes.
use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::io::{BufRead, BufReader, Error, ErrorKind, Read, Result, Write};
use std::net::{TcpListener, TcpStream};

struct Database(TcpStream);

impl Database {
    fn connect() -> Result<Database> {
        let mut db = Database(TcpStream::connect("db:5432")?);
        db.exchange("", "\0\x03\0\0user\0postgres\0database\0app\0")?;
        Ok(db)
    }

    /// Returns the first column of the last row.
    fn query(&mut self, sql: &str) -> Result<String> {
        self.exchange("Q", sql)
    }

    /// Sends a message, and reads until the server is ready for the next one.
    fn exchange(&mut self, kind: &str, body: &str) -> Result<String> {
        let size = (body.len() as u32 + 5).to_be_bytes();
        self.0.write_all(&[kind.as_bytes(), &size, body.as_bytes(), b"\0"].concat())?;
        let mut value = String::new();
        loop {
            let mut head = [0; 5];
            self.0.read_exact(&mut head)?;
            let size = u32::from_be_bytes([head[1], head[2], head[3], head[4]]);
            let mut data = vec![0; size as usize - 4];
            self.0.read_exact(&mut data)?;
            match head[0] {
                b'D' => value = String::from_utf8_lossy(&data[6..]).into(),
                b'E' => return Err(Error::new(ErrorKind::Other, String::from_utf8_lossy(&data))),
                b'Z' => return Ok(value),
                _ => {}
            }
        }
    }
}

fn deposit(read: &str) -> Result<()> {
    let mut db = Database::connect()?;
    db.query("BEGIN")?;
    let balance: i32 = db.query(read)?.parse().map_err(|e| Error::new(ErrorKind::InvalidData, e))?;
    db.query(&format!("UPDATE accounts SET balance = {}", balance + 1))?;
    db.query("COMMIT")?;
    Ok(())
}

fn serve(mut client: TcpStream, read: &str) -> Result<()> {
    let mut lines = BufReader::new(&client).lines();
    while !lines.next().ok_or(ErrorKind::UnexpectedEof)??.is_empty() {}
    let receipt = RandomState::new().build_hasher().finish(); // It follows from the seed of the run.
    let response = match deposit(read) {
        Ok(()) => format!("HTTP/1.0 200 OK\r\nX-Receipt: {receipt}\r\n\r\ndone"),
        Err(error) => format!("HTTP/1.0 500 Internal Server Error\r\n\r\n{error}"),
    };
    client.write_all(response.as_bytes())
}

fn main() -> Result<()> {
    let read = if std::env::args().any(|arg| arg == "--lock") {
        "SELECT balance FROM accounts FOR UPDATE"
    } else {
        "SELECT balance FROM accounts"
    };
    for client in TcpListener::bind("0.0.0.0:8080")?.incoming().flatten() {
        std::thread::spawn(move || serve(client, read));
    }
    Ok(())
}
