"use strict";
// Polls for the changing part of the operations page every five seconds, and replaces it when it has changed.
// Keeps expanded sections and the focus. Without this script the whole page reloads.
(() => {
  const SECONDS = 5;
  const part = document.getElementById("operations");
  const said = document.getElementById("operations-said");
  if (!part) return;
  const put = (nodes) => {
    const open = [...part.querySelectorAll("details[open]")].map((each) => each.id);
    const at = part.contains(document.activeElement) ? document.activeElement : null;
    part.replaceChildren(...nodes);
    for (const id of open) document.getElementById(id)?.setAttribute("open", "");
    if (!at) return;
    const same = at.id ? document.getElementById(at.id) : part.querySelector(`a[href="${CSS.escape(at.getAttribute("href") || "")}"]`);
    same?.focus({ preventScroll: true });
  };
  const ask = async () => {
    if (!document.hidden) {
      try {
        const headers = { "If-None-Match": part.dataset.etag };
        const answer = await fetch(part.dataset.part, { headers, credentials: "same-origin", redirect: "error", cache: "no-store" });
        if (answer.ok) {
          const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
          put(fresh.body.childNodes);
          part.dataset.etag = answer.headers.get("ETag") || "";
        }
        const well = answer.ok || answer.status === 304;
        said.textContent = well ? "" : `The server answered with an error (${answer.status}). These numbers may be out of date.`;
      } catch {
        said.textContent = "The server cannot be reached. These numbers may be out of date.";
      }
    }
    setTimeout(ask, SECONDS * 1000);
  };
  setTimeout(ask, SECONDS * 1000);
})();
