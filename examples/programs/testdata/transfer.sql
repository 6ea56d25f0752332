UPDATE accounts SET balance = balance - 10 WHERE name = 'ann';
UPDATE accounts SET balance = balance + 10 WHERE name = 'bob';
