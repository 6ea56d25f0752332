// Replaces the page's content by each new one from the server.
(() => {
  const state = document.getElementById("connection");
  const events = new EventSource(location.pathname.replace(/\/$/, "") + "/events");
  events.addEventListener("page", (event) => {
    const scrolled = [...document.querySelectorAll(".table")].map((table) => table.scrollLeft);
    const open = new Set([...document.querySelectorAll("details[open]")].map((one) => one.dataset.key));
    document.querySelector("main").innerHTML = event.data;
    document.querySelectorAll("details").forEach((one) => { one.open = open.has(one.dataset.key); });
    document.querySelectorAll(".table").forEach((table, i) => { table.scrollLeft = scrolled[i] || 0; });
    document.title = document.querySelector("h1").textContent + ": " + document.querySelector(".badge").textContent;
    document.dispatchEvent(new Event("updated"));
    state.hidden = true;
  });
  events.addEventListener("ended", () => events.close());
  events.addEventListener("error", () => {
    state.textContent = "No connection to windtunnel since " + new Date().toLocaleTimeString() + ".";
    state.hidden = false;
  });
})();
