// The pages work without this script. It keeps them up to date, copies commands, and shows a form's command while a person types.
"use strict";

const showCopyButtons = root => root.querySelectorAll(".copy").forEach(button => { button.hidden = !navigator.clipboard; });

// update makes an element equal to another one. It changes only what differs, so that focus, selection and scrolling stay.
function update(old, fresh) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.nodeValue !== fresh.nodeValue) old.nodeValue = fresh.nodeValue;
    return;
  }
  if (old.matches("form")) return; // it belongs to the person
  // A row that moved under the pointer or the focus would send the person to the wrong page.
  if (old.matches("tbody:hover, tbody:focus-within") && linksOf(old) !== linksOf(fresh)) return;
  for (const { name } of [...old.attributes]) if (name !== "open" && !fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  updateChildren(old, fresh);
}

const linksOf = element => [...element.querySelectorAll("a")].map(a => a.getAttribute("href")).join(" ");

function updateChildren(old, fresh) {
  const wanted = new Set([...fresh.children].map(child => child.id));
  for (const child of [...old.children]) if (child.id && !wanted.has(child.id)) child.remove();
  let at = old.firstChild;
  for (const child of [...fresh.childNodes]) {
    const same = child.id ? [...old.children].find(c => c.id === child.id) : at?.nodeName === child.nodeName && !at.id ? at : null;
    if (!same) {
      old.insertBefore(child, at);
      continue;
    }
    while (at !== same && at && !at.id) at = removed(at);
    if (at === same) at = at.nextSibling;
    else old.insertBefore(same, at);
    update(same, child);
  }
  while (at) at = removed(at);
}

// removed removes a node, and returns the next one.
function removed(node) {
  const next = node.nextSibling;
  node.remove();
  return next;
}

function pulse(state, text) {
  const element = document.getElementById("pulse");
  element.className = state;
  if (element.textContent !== text) element.textContent = text;
}

// The answer to a form must not stay in the history as a POST, which Back and Reload would offer to repeat.
const sent = document.querySelector("[data-address]");
if (sent) history.replaceState(null, "", sent.dataset.address);

let stream, retry;

// listen opens the page's event stream. A hidden tab has none, because browsers allow only six connections to a host.
function listen() {
  clearTimeout(retry);
  stream?.close();
  if (!document.body.dataset.stream || document.hidden) return;
  stream = new EventSource(document.body.dataset.stream);
  stream.addEventListener("page", event => {
    const fresh = document.createElement("template");
    fresh.innerHTML = JSON.parse(event.data);
    showCopyButtons(fresh.content);
    updateChildren(document.getElementById("live"), fresh.content);
    pulse("ok", "live");
  });
  stream.addEventListener("same", () => pulse("ok", "live"));
  stream.addEventListener("stale", event => pulse("stale", "Not live. " + JSON.parse(event.data)));
  stream.addEventListener("end", () => {
    // No automatic reload: single sign-on would undo a sign-out in another tab.
    stream.close();
    pulse("stale", "Not live. Reload the page to sign in again");
  });
  stream.onerror = () => {
    // The browser reconnects by itself, unless the server has answered with an error.
    const refused = stream.readyState === EventSource.CLOSED;
    pulse("stale", refused ? "Not live. Reload the page" : "Not live. Reconnecting");
    if (refused) retry = setTimeout(listen, 10000);
  };
}

let typing;

document.addEventListener("input", async event => {
  const form = event.target.closest("form.change");
  if (!form) return;
  typing?.abort();
  typing = new AbortController();
  const code = form.querySelector(".command code");
  try {
    const answer = await fetch(form.getAttribute("action") + "?" + new URLSearchParams(new FormData(form)), { headers: { Accept: "text/plain" }, signal: typing.signal });
    code.textContent = answer.ok ? await answer.text() : "# no command: you may not do this, or a name is unknown";
  } catch (error) {
    if (error.name !== "AbortError") code.textContent = "# no command: the console doesn't answer";
  }
});

document.addEventListener("click", async event => {
  const button = event.target.closest(".copy");
  if (!button) return;
  button.textContent = await navigator.clipboard.writeText(button.previousElementSibling.textContent).then(() => "Copied", () => "Not copied");
  setTimeout(() => { button.textContent = "Copy"; }, 1500);
});

// A double click would send a form twice, and show only the second answer. That lacks the first one's result, such as an invitation's line.
document.addEventListener("click", event => {
  if (event.detail > 1 && event.target.closest("form.change button")) event.preventDefault();
});

document.addEventListener("keydown", event => {
  if (event.key !== "/" || event.ctrlKey || event.metaKey || event.target.closest("input, textarea")) return;
  event.preventDefault();
  document.getElementById("search").focus();
});

document.addEventListener("visibilitychange", listen);
window.addEventListener("pagehide", () => stream?.close());
window.addEventListener("pageshow", listen);
showCopyButtons(document);
