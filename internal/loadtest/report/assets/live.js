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

// Shows the buttons that change the load, while the job runs and the server lets this browser use them.
(() => {
  const form = document.getElementById("change");
  const url = location.pathname.replace(/\/$/, "") + "/change";
  const headers = { "Windtunnel-Key": location.hash.slice(1) };
  let allowed = false, asked = false;
  const show = async () => {
    const names = JSON.parse(document.querySelector("header").dataset.running || "[]");
    if (names.length > 0 && !allowed && !asked) {
      asked = true;
      allowed = (await fetch(url, { headers })).status === 204;
    }
    const list = form.elements.workflow;
    if ([...list.options].slice(1).map((one) => one.value).join() !== names.join()) {
      const chosen = list.value;
      list.replaceChildren(list.options[0], ...names.map((name) => new Option(name, name, false, name === chosen)));
    }
    list.hidden = names.length < 2;
    form.hidden = !allowed || names.length === 0;
  };
  document.addEventListener("updated", show);
  show();
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    const said = form.querySelector("output");
    const body = new URLSearchParams(new FormData(form, event.submitter));
    try {
      const answer = await fetch(url, { method: "POST", headers, body });
      said.className = answer.ok ? "good" : "bad";
      said.textContent = await answer.text();
    } catch {
      said.className = "bad";
      said.textContent = "No connection to windtunnel.";
    }
  });
})();
