// Runs in the browser, and inspects pages of the console for roles.rs.

const RAW_ERROR = /\w+Service\/\w+|\[[A-Z]+(_[A-Z]+)*\]|Your role does not allow|This needs the role/;
/** Whether the signed-in user may post to each path. */
const mayPost = new Map();

globalThis.signIn = async (token) => {
  mayPost.clear();
  return (await fetch("/console/open", { method: "post", body: new URLSearchParams({ token }) })).status;
};

/** A body that is no form changes nothing, and the console checks the role before it reads the body. */
async function isAllowed(method, url) {
  if (method === "get") return (await fetch(url, { method: "head" })).status !== 403;
  const path = url.split("?")[0];
  if (!mayPost.has(path)) mayPost.set(path, ![403, 404, 405].includes((await fetch(path, { method, body: "none" })).status));
  return mayPost.get(path);
}

const parse = async (response) => new DOMParser().parseFromString(await response.text(), "text/html");

/** Adds the first response for each part that the page would load by itself. */
async function loadDeferredParts(page) {
  for (const form of page.querySelectorAll("form[data-load]")) {
    const body = new URLSearchParams(new FormData(form));
    const part = await parse(await fetch(form.getAttribute("action"), { method: "post", body }));
    form.replaceWith(part.querySelector("#loaded, main") ?? part.body);
  }
}

async function unusableControls(page, url) {
  const problems = [];
  for (const control of page.querySelectorAll("main :is(button, input, select, textarea):enabled:not([type=hidden])")) {
    const { form } = control;
    if (!form) continue;
    const method = (control.getAttribute("formmethod") ?? form.getAttribute("method") ?? "get").toLowerCase();
    const action = control.getAttribute("formaction") ?? form.getAttribute("action") ?? url;
    if (method === "get" && action.split("?")[0] === url.split("?")[0]) continue;
    if (!await isAllowed(method, action)) problems.push(`${url} has a control for ${method} ${action}`);
  }
  return [...new Set(problems)];
}

globalThis.inspect = async (url) => {
  const response = await fetch(url);
  const result = { status: response.status, links: [], problems: [] };
  if (response.status >= 500 || response.status === 401) result.problems.push(`${url} has the status ${response.status}`);
  if (!response.headers.get("content-type")?.startsWith("text/html") || url.startsWith("/console/frames/")) return result;
  const page = await parse(response);
  const { pathname, search } = new URL(response.url);
  await loadDeferredParts(page);
  const text = page.querySelector("main").textContent.replace(response.status === 403 ? "This needs the role" : "", "");
  const error = RAW_ERROR.exec(text);
  if (error) result.problems.push(`${url} shows: ${text.slice(Math.max(0, error.index - 60), error.index + 100)}`);
  if (!page.querySelector("form.account")) result.problems.push(`${url} has no sign-out`);
  result.problems.push(...await unusableControls(page, pathname + search));
  const links = page.querySelectorAll("a[href^='/console/']:not([href^='/console/docs'])");
  result.links = [...links].map((link) => link.getAttribute("href").split("#")[0]);
  return result;
};
