// The script of the HTML page that lists the findings of a search.
"use strict";
document.documentElement.classList.add("scripted");

// setUpList filters and sorts the items of a list, and shows only the first ones until the reader asks for all.
// It returns a function that makes one item visible.
function setUpList(list) {
  const parent = list.querySelector(".items");
  if (!parent) return () => {};
  const items = [...parent.children], texts = new Map();
  const query = list.querySelector(".tools input"), order = list.querySelector(".tools select");
  const kinds = [...list.querySelectorAll("[data-only]")];
  const rest = document.createElement("p"), count = document.createElement("span"), all = document.createElement("button");
  let limit = Number(list.dataset.limit || 50), only = null; // only: the kind of item to show; null for all

  // The filter ignores the long report of a finding, because it mentions many things that the finding is not about.
  function textOf(item) {
    if (!texts.has(item)) {
      const parts = item.dataset.id ? [...item.querySelectorAll(".row, .cause, .body > .soft")] : [item];
      texts.set(item, [item.dataset.id, ...parts.map(part => part.textContent)].join(" ").toLowerCase());
    }
    return texts.get(item);
  }

  function update() {
    const words = (query ? query.value : "").toLowerCase().split(/\s+/).filter(Boolean);
    let matches = 0;
    for (const item of parent.children) {
      const match = (!only || item.dataset.kind === only) && words.every(word => textOf(item).includes(word));
      item.hidden = !match || ++matches > limit;
    }
    for (const button of kinds) button.setAttribute("aria-pressed", button.dataset.only === only);
    const shown = Math.min(matches, limit);
    count.textContent = `${shown} of ${items.length} shown `;
    all.textContent = `Show all ${matches}`;
    all.hidden = shown === matches;
    rest.hidden = shown === items.length;
  }

  rest.className = "rest";
  count.setAttribute("role", "status");
  rest.append(count, all);
  list.append(rest);
  all.onclick = () => { limit = Infinity; update(); };
  for (const button of kinds) {
    button.onclick = () => { only = only === button.dataset.only ? null : button.dataset.only; update(); };
  }
  if (query) query.oninput = update;
  if (order) {
    order.onchange = () => {
      const key = item => Number(item.dataset[order.value] || 0);
      parent.append(...[...items].sort((a, b) => key(b) - key(a)));
      update();
    };
  }
  update();
  return item => {
    if (!items.includes(item) || !item.hidden) return;
    [only, limit] = [null, Infinity];
    if (query) query.value = "";
    update();
  };
}

let packed; // the compressed diagrams, parsed at their first use

// unpack returns the HTML page of a finding's diagram.
async function unpack(id) {
  packed ??= JSON.parse(document.getElementById("diagrams").textContent);
  const parts = packed.pages[id].map(index => {
    const bytes = Uint8Array.from(atob(packed.parts[index]), c => c.charCodeAt(0));
    return new Response(new Response(bytes).body.pipeThrough(new DecompressionStream("gzip"))).text();
  });
  return (await Promise.all(parts)).join("");
}

// showDiagram loads a finding's diagram if the finding is open, and frees the diagram if it is closed. The sandbox
// keeps the diagram's script away from this page.
async function showDiagram(finding) {
  const place = finding.querySelector(".diagram");
  if (!place) return;
  place.replaceChildren();
  if (!finding.open) return;
  const frame = document.createElement("iframe");
  frame.title = "Space-time diagram";
  frame.sandbox = "allow-scripts";
  frame.allow = "clipboard-write";
  try {
    frame.srcdoc = await unpack(finding.dataset.id);
    if (finding.open) place.replaceChildren(frame);
  } catch (error) {
    place.textContent = `This browser cannot unpack the diagram: ${error}`;
  }
}

async function copy(button) {
  const code = button.previousElementSibling;
  try {
    await navigator.clipboard.writeText(code.textContent);
    button.textContent = "Copied";
  } catch {
    getSelection().selectAllChildren(code);
    button.textContent = "Selected";
  }
  setTimeout(() => { button.textContent = "Copy"; }, 1500);
}

// reveals has a function for each list, which makes one of its items visible.
const reveals = [...document.querySelectorAll(".list")].map(setUpList);

// openFinding opens the finding that the fragment of a URL names.
function openFinding(fragment) {
  const finding = document.getElementById(fragment.slice(1));
  if (!finding?.matches(".finding")) return;
  for (const reveal of reveals) reveal(finding);
  finding.open = true;
  finding.scrollIntoView();
}

for (const finding of document.querySelectorAll(".finding")) {
  finding.ontoggle = () => showDiagram(finding);
  if (finding.open) showDiagram(finding);
}
addEventListener("click", ({ target }) => {
  if (target.matches(".copy")) copy(target);
  if (target.matches("a[href^='#']")) openFinding(target.hash);
});
addEventListener("hashchange", () => openFinding(location.hash));
openFinding(location.hash);
