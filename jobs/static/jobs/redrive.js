"use strict";
// Keeps a redrive's progress current. Reloading the page would take the text and the focus from the form that stops it.
(() => {
  const PAUSE = 2000; // milliseconds
  const CURRENT = "This page updates automatically.";
  const STALE = "The last update failed. These numbers may be out of date.";
  const notice = document.getElementById("redrive-updates");

  const fetchProgress = async () => {
    const response = await fetch(location.href, { redirect: "manual", cache: "no-store" });
    if (response.type === "opaqueredirect") location.reload(); // leads to the sign-in page
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    return page.getElementById("redrive");
  };

  const update = async () => {
    try {
      const fresh = await fetchProgress();
      if (!fresh.hasAttribute("data-running")) {
        location.reload();
        return;
      }
      const shown = document.getElementById("redrive");
      if (!shown.isEqualNode(fresh)) shown.replaceWith(fresh);
      notice.textContent = CURRENT;
    } catch {
      notice.textContent = STALE;
    }
    setTimeout(update, PAUSE);
  };

  notice.textContent = CURRENT;
  setTimeout(update, PAUSE);
})();
