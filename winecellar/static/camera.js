"use strict";
// Lets the camera buttons take or choose a photo at once, and sends it. Without this script, they lead to a form.
(() => {
  const form = document.getElementById("camera");
  const input = form.elements.photo;
  // Chrome on Android offers the camera only if the field also accepts something that is no picture.
  if (/Android.*Chrome/.test(navigator.userAgent)) input.accept += ",android/allowCamera";
  for (const button of document.querySelectorAll(`a[href="${form.getAttribute("action")}"]`)) {
    button.addEventListener("click", (event) => {
      event.preventDefault();
      input.click();
    });
  }
  input.addEventListener("change", () => {
    if (!input.files.length) return;
    form.hidden = false;
    form.submit();
  });
  addEventListener("pageshow", () => {
    form.hidden = true;
    form.reset();
  });
})();
