"use strict";
// Tells the server the browser's time zone, so that the next pages show times and prices as people expect them there.
(() => {
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  if (zone && !document.cookie.split("; ").includes(`winecellar-timezone=${zone}`)) {
    const secure = location.protocol === "https:" ? "; Secure" : "";
    document.cookie = `winecellar-timezone=${zone}; Path=/; Max-Age=31536000; SameSite=Lax${secure}`;
  }
})();
