"use strict";
// Lets the camera buttons take or choose a photo at once, and sends it. Without this script, they lead to a form.
(() => {
  const { action, token } = document.currentScript.dataset;
  if (!token) return; // visitors follow the link, and sign in first
  const element = (name, properties) => Object.assign(document.createElement(name), properties);
  const input = element("input", { type: "file", name: "photo", accept: "image/*,.heic", hidden: true });
  // Chrome on Android offers the camera only if the field also accepts something that is no picture.
  if (/Android.*Chrome/.test(navigator.userAgent)) input.accept += ",android/allowCamera";
  const form = element("form", { id: "camera", method: "post", action, enctype: "multipart/form-data", hidden: true });
  form.append(
    element("input", { type: "hidden", name: "csrfmiddlewaretoken", value: token }),
    input,
    element("p", { className: "message info", role: "status", textContent: "Sending your photo …" }),
  );

  for (const button of document.querySelectorAll(`a[href="${action}"]`)) {
    button.addEventListener("click", (event) => {
      event.preventDefault();
      document.body.append(form);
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
