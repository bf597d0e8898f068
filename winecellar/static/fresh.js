"use strict";
// An alert that is being checked, or a payment in progress: asks for that part of the page again until there is a
// result. Without this script, people reload the page.
(() => {
  const TRIES = 40;
  const ask = async (left) => {
    const part = document.getElementById("status-panel");
    if (!part || !part.dataset.fresh || left === 0) return;
    try {
      const answer = await fetch(part.dataset.fresh, { credentials: "same-origin", redirect: "error" });
      if (answer.ok) {
        const page = new DOMParser().parseFromString(await answer.text(), "text/html");
        const fresh = page.getElementById("status-panel");
        if (fresh && !fresh.dataset.fresh) {
          part.replaceWith(document.adoptNode(fresh));
          return;
        }
      }
    } catch {
      // The network is down for a moment; the next try may reach it.
    }
    setTimeout(ask, 1500, left - 1);
  };
  setTimeout(ask, 1000, TRIES);
})();
