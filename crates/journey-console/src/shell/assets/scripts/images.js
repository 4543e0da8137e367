// Uploads images and copies their URLs. Served as one module with forms.js.
//
//   input[data-image-upload=NAME]   uploads the chosen or dropped file, and puts its URL into the control NAME
//   input[data-image-upload=""]     uploads all files, and shows the page again
//   button[data-copy-url]           copies the URL in its list item

/** Returns the stored image, or an object with an `error`. */
async function uploadFile(file) {
  const response = await fetch(`/console/images/upload?${new URLSearchParams({ name: file.name })}`, { method: "post", body: file });
  if (response.status === 401) return { error: "Your session has ended. Sign in, then try again." };
  return response.json().catch(() => ({ error: response.statusText }));
}

/** A brand needs an absolute URL. The form may have a public URL that is not published yet. */
function fillImageUrl(control, { url, path }) {
  const base = control.form.querySelector("[name$=public_url]")?.value.trim().replace(/\/+$/, "");
  if (!base && url === path) return fail("Recipients cannot load the logo without a public URL. Enter the public URL, then upload the logo again.");
  control.value = base ? base + path : url;
  control.dispatchEvent(new Event("input", { bubbles: true }));
}

/** The parts of a text, with the commands between backticks as code. */
const withCode = (text) => text.split("`").map((part, index) => (index % 2 ? create("code", { textContent: part }) : part));

function uploadFiles(input, files) {
  const control = input.form?.elements[input.dataset.imageUpload];
  enqueue(async () => {
    const errors = [];
    for (const file of control ? files.slice(0, 1) : files) {
      notice.replaceChildren(create("p", { className: "notice", textContent: `Uploading ${file.name}…` }));
      const image = await uploadFile(file);
      notice.replaceChildren();
      if ("error" in image) errors.push(`${file.name}: `, ...withCode(image.error), create("br"));
      else if (control) fillImageUrl(control, image);
    }
    if (!control) await load(location.pathname);
    if (errors.length) fail(errors);
  });
}

document.addEventListener("change", ({ target }) => {
  if (!target.matches("[data-image-upload]")) return;
  uploadFiles(target, [...target.files]);
  target.value = "";
});

// A file that misses the drop zone would replace the page, so the whole page accepts it.
for (const type of ["dragover", "dragleave", "drop"]) {
  document.addEventListener(type, (event) => {
    const input = main.querySelector("[data-image-upload]");
    if (!input || !event.dataTransfer.types.includes("Files")) return;
    event.preventDefault();
    input.parentElement.classList.toggle("dropping", type === "dragover");
    if (type === "drop") uploadFiles(input, [...event.dataTransfer.files]);
  });
}

document.addEventListener("click", ({ target }) => {
  const url = target.closest("[data-copy-url]")?.closest("li").querySelector("input[readonly]");
  if (!url) return;
  url.select();
  // Unlike `navigator.clipboard`, this also works without HTTPS.
  if (document.execCommand("copy")) notice.replaceChildren(create("p", { className: "notice", textContent: "The URL is copied." }));
});
