<?php
// A service whose sessions have the settings of the distribution. "enter" logs in, and also creates a user.
session_start();
$db = new SQLite3('app.db');
$db->busyTimeout(5000);
$db->exec('CREATE TABLE IF NOT EXISTS account AS SELECT 0 AS balance; CREATE TABLE IF NOT EXISTS users (name UNIQUE)');
$step = substr($_SERVER['REQUEST_URI'], 1);
if ($step == 'login' || $step == 'enter' && @$db->exec("INSERT INTO users VALUES ('ann')")) {
    $_SESSION['user'] = 'ann';
} elseif (!isset($_SESSION['user'])) {
    header('Location: /login');
} elseif ($step == 'cart') {
    $_SESSION['cart'] = 'tea';
} elseif ($step == 'checkout' && !isset($_SESSION['cart'])) {
    header('Location: /cart');
} else {
    unset($_SESSION['cart']);
    $balance = $db->querySingle('SELECT balance FROM account');
    $db->exec('UPDATE account SET balance = 10 + ' . ($step == 'add' ? 'balance' : $balance));
}
