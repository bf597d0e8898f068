"use strict";
// Follows work that a page waits for. The page has one of these elements:
// - #progress is kept current. When the page no longer has it, the page is loaded again.
// - [data-fresh] has the address of that element alone, and is replaced when it comes without the attribute, or with
//   another data-version. Its data-heading is the start of the page's title. The rest stays, with its messages.
(() => {
  const SHORTEST_PAUSE = 1000;
  const LONGEST_PAUSE = 20000;
  let shown = document.querySelector("#progress, [data-fresh]");
  let pause = SHORTEST_PAUSE;

  const show = (fresh) => {
    const siteName = document.title.slice(document.title.lastIndexOf(" · "));
    if (fresh.dataset.heading) document.title = fresh.dataset.heading + siteName;
    shown.replaceWith(document.adoptNode(fresh));
    shown = fresh;
    pause = SHORTEST_PAUSE;
  };

  // Returns whether the work is done.
  const update = async () => {
    const partAddress = shown.dataset.fresh;
    const answer = await fetch(partAddress ?? location.href, { credentials: "same-origin", redirect: "manual" });
    if (answer.status >= 500 || answer.status === 429) return false;
    const fresh = new DOMParser().parseFromString(await answer.text(), "text/html").getElementById(shown.id);
    if (!fresh) {
      location.replace(location.pathname);
      return true;
    }
    // Replacing it would close a form that the reader has opened.
    if (fresh.dataset.fresh && fresh.dataset.version === shown.dataset.version) return false;
    if (!shown.isEqualNode(fresh)) show(fresh);
    return Boolean(partAddress) && !fresh.dataset.fresh;
  };

  const ask = async () => {
    try {
      if (await update()) return;
    } catch {
      // The network is down for a moment; the next try may reach it.
    }
    setTimeout(ask, pause);
    pause = Math.min(pause * 1.1, LONGEST_PAUSE); // while nothing changes
  };
  setTimeout(ask, 500);
})();
