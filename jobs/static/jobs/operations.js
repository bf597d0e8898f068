"use strict";
// Polls for the changing part of the operations page every five seconds, and replaces it when it has changed.
// Keeps expanded sections and the focus.
(() => {
  const SECONDS = 5;
  const part = document.getElementById("operations");
  const status = document.getElementById("operations-status");
  if (!part) return;
  const replace = (nodes) => {
    const open = [...part.querySelectorAll("details[open]")].map((each) => each.id);
    const focused = part.contains(document.activeElement) ? document.activeElement : null;
    part.replaceChildren(...nodes);
    // An expanded subscription that has become idle is now inside the section of idle ones, which opens in its place.
    for (const id of open) document.getElementById(id)?.closest("details").setAttribute("open", "");
    if (!focused) return;
    const same = focused.id ? document.getElementById(focused.id) : part.querySelector(`a[href="${CSS.escape(focused.getAttribute("href") || "")}"]`);
    same?.focus({ preventScroll: true });
  };
  const poll = async () => {
    if (!document.hidden) {
      try {
        const headers = { "If-None-Match": part.dataset.etag };
        const response = await fetch(part.dataset.part, { headers, credentials: "same-origin", redirect: "error", cache: "no-store" });
        if (response.ok) {
          const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
          replace(fresh.body.childNodes);
          part.dataset.etag = response.headers.get("ETag") || "";
        }
        const succeeded = response.ok || response.status === 304;
        status.textContent = succeeded ? "" : `The server answered with an error (${response.status}). These numbers may be out of date.`;
      } catch {
        status.textContent = "The server cannot be reached. These numbers may be out of date.";
      }
    }
    setTimeout(poll, SECONDS * 1000);
  };
  setTimeout(poll, SECONDS * 1000);
})();
