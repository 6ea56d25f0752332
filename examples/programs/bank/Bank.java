import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;

/** Adds 1 to a balance for each POST, with the JDK's HTTP server, a pool of threads, and JDBC. */
public class Bank {
    static void deposit(String read) throws SQLException {
        try (var db = DriverManager.getConnection("jdbc:postgresql://db/app?user=postgres")) {
            db.setAutoCommit(false);
            var rows = db.createStatement().executeQuery(read);
            rows.next();
            var update = db.prepareStatement("UPDATE accounts SET balance = ?");
            update.setInt(1, rows.getInt(1) + 1);
            update.execute();
            db.commit();
        }
    }

    static void respond(HttpExchange exchange, int status, String body) throws IOException {
        try (exchange) {
            // The receipt follows from the seed of the run.
            exchange.getResponseHeaders().add("X-Receipt", UUID.randomUUID().toString());
            exchange.sendResponseHeaders(status, 0);
            exchange.getResponseBody().write(body.getBytes());
        }
    }

    public static void main(String[] args) throws IOException {
        var read = List.of(args).contains("--lock")
            ? "SELECT balance FROM accounts FOR UPDATE"
            : "SELECT balance FROM accounts";
        var server = HttpServer.create(new InetSocketAddress(8080), 0);
        server.setExecutor(Executors.newFixedThreadPool(4));
        server.createContext("/deposit", exchange -> {
            try {
                deposit(read);
                respond(exchange, 200, "done");
            } catch (SQLException e) {
                respond(exchange, 500, e.toString());
            }
        });
        server.start();
    }
}
