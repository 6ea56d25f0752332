// Updates the DOM node old to match the node fresh, and keeps the child nodes that both have. So what is open, scrolled
// or focused stays so. Nodes with a data-key are matched by that key, and other nodes by their position. Text that the
// user has selected is not changed. Returns whether some text is out of date for that reason.
const patch = (old, fresh) => {
  const selection = getSelection();
  const isSelected = (node) => !selection.isCollapsed && selection.getRangeAt(0).intersectsNode(node);
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data === fresh.data) return false;
    if (old.data.trim() && isSelected(old)) return true;
    old.data = fresh.data;
    return false;
  }
  for (const name of old.getAttributeNames()) {
    if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  const keyOf = (node) => node.dataset?.key;
  const wanted = new Set([...fresh.children].map(keyOf));
  [...old.children].filter((node) => keyOf(node) && !wanted.has(keyOf(node))).forEach((node) => node.remove());
  let held = false, at = old.firstChild;
  const removeUntil = (end) => {
    while (at !== end) {
      const next = at.nextSibling;
      at.remove();
      at = next;
    }
  };
  for (const node of [...fresh.childNodes]) {
    let match = at;
    while (keyOf(node) && match && keyOf(match) !== keyOf(node)) match = match.nextSibling;
    if (match && keyOf(match) === keyOf(node) && match.nodeName === node.nodeName) {
      removeUntil(match);
      held = patch(match, node) || held;
      at = match.nextSibling;
    } else {
      old.insertBefore(node, at);
    }
  }
  removeUntil(null);
  return held;
};
