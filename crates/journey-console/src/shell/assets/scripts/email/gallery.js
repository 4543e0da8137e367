// The starters and the saved templates.

import { draw } from "./canvas.js";
import { fetchJson, h } from "./controls.js";
import { parse } from "./parse.js";
import { starters } from "./starters.js";

function picture(source) {
  try {
    return draw(parse(source));
  } catch {
    return "";
  }
}

function tiles(label, templates, onChoice) {
  const tile = ([name, source]) => {
    const miniature = h("div.miniature", { inert: true, ariaHidden: "true" }, picture(source));
    return h("button", { type: "button", onclick: () => onChoice(source, name) }, miniature, name);
  };
  return [h("h2", {}, label), h("div.email-tiles", { role: "group", ariaLabel: label }, templates.map(tile))];
}

/** `onChoice` gets the MJML and the name of the chosen template. */
export function gallery(settings, onChoice) {
  const element = h("div.fields", {}, tiles("Starters", starters(settings), onChoice));
  const showSaved = (saved) => Object.keys(saved).length && element.append(...tiles("Saved templates", Object.entries(saved), onChoice));
  const showError = (error) => element.append(h("p.problem.bad", {}, `The saved templates could not be loaded. ${error.message}`));
  fetchJson(settings.templatesUrl).then(showSaved, showError);
  return element;
}
