// The designs that a new email can start from, in the brand's colors.

import { writer } from "./blocks.js";
import { contrastOf, tintOf } from "./controls.js";
import { insert, applySplices } from "./edits.js";
import { parse } from "./parse.js";

const FIRST_NAME = '{{ customer.traits.first_name | default("there") }}';
const CENTER = { align: "center" };
const LEFT = { align: "left" };

/** The MJML of each starter by name. */
export function starters(settings) {
  const { heading, text, image, button, divider, column, section, footer } = writer(settings);
  const { color } = settings.brand;
  const [onBrand, tint] = [{ ...CENTER, color: contrastOf(color) }, tintOf(color)];
  const single = (blocks, attributes) => section([column(blocks)], attributes);
  const banner = (blocks, background) => single(blocks, { "background-color": background, padding: "40px 8px" });
  const eyebrow = (words, attributes) => text(words, { "font-size": "13px", "font-weight": "bold", "letter-spacing": "2px", padding: "0px 25px", ...attributes });
  const card = (title, words, attributes) => [heading(title, { padding: "10px 25px 0px", ...attributes }, "h3"), text(words, { "font-size": "15px", ...attributes })];
  const inverted = { "background-color": contrastOf(color), color };
  const header = single([settings.header ?? image()], { "background-color": undefined, padding: "14px 0px" });
  const designs = {
    Blank: [single([text("")], { padding: "24px 8px" })],
    Welcome: [
      banner([heading("Welcome aboard", onBrand, "h1"), text("We are glad that you are here.", { ...onBrand, "font-size": "18px" })], color),
      single([text(`Hi ${FIRST_NAME},<br><br>Thank you for signing up. Three short steps get you started.`)], { padding: "24px 8px 4px" }),
      section([["1. Set up", "Complete your profile."], ["2. Explore", "Take the short tour."], ["3. Share", "Invite your team."]].map((it) => column(card(...it)))),
      single([button("Get started"), divider(), text("Questions? Reply to this email.", { ...CENTER, "font-size": "14px" })], { padding: "4px 8px 24px" }),
    ],
    Newsletter: [
      banner([eyebrow("THIS MONTH"), heading("Stories, tips and news", {}, "h1"), text(`Hi ${FIRST_NAME}, here is what happened since our last issue.`)], tint),
      single([image(), heading("The main story"), text("Lead with the one thing that your readers should know."), button("Read the story", LEFT), divider()], { padding: "24px 8px 0px" }),
      section([column([image(), ...card("A useful tip", "Share something that saves time.")]), column([image(), ...card("Coming up", "Mention an event or a release.")])], { padding: "8px 8px 24px" }),
    ],
    Announcement: [
      banner([eyebrow("NEW", { ...CENTER, color: "#d4d4d8" }), heading("Meet our latest release", { ...CENTER, color: "#ffffff" }, "h1"), text("Say in one sentence why it matters.", { ...CENTER, color: "#d4d4d8", "font-size": "18px" }), button("See what is new")], "#18181b"),
      section([column([image()], { "vertical-align": "middle" }), column(card("Faster", "Describe the first benefit."), { "vertical-align": "middle" })], { padding: "28px 8px 8px" }),
      section([column(card("Simpler", "Describe the second benefit."), { "vertical-align": "middle" }), column([image()], { "vertical-align": "middle" })], { padding: "8px 8px 28px" }),
    ],
    Sale: [
      banner([eyebrow("THIS WEEK ONLY", onBrand), text("20% off", { ...onBrand, "font-size": "64px", "font-weight": "bold", "line-height": "1.1" }), text("everything in the shop", { ...onBrand, "font-size": "18px", padding: "0px 25px 12px" }), button("Shop the sale", inverted)], color),
      single([text("Use the code <b>SAVE20</b> at checkout.", CENTER)], { "background-color": tint }),
      section(["Bestseller", "New arrival"].map((it) => column([image(), ...card(it, "Add a name and a price.", CENTER), button("Buy now")])), { padding: "24px 8px" }),
    ],
    Invitation: [
      single([eyebrow("YOU ARE INVITED", CENTER), heading("An evening with our team", CENTER, "h1"), text(`Hi ${FIRST_NAME}, join us for talks, demos and good company.`, CENTER), image()], { padding: "40px 16px 24px", "border-top": `6px solid ${color}` }),
      section([column(card("When", "Add the date and time.", CENTER)), column(card("Where", "Add the place or the link.", CENTER))], { "background-color": tint, padding: "20px 8px" }),
      single([button("Save my seat")], { padding: "24px 8px" }),
    ],
  };
  const empty = settings.emptyDocument;
  const complete = (sections) => applySplices(empty, insert(empty, parse(empty).body, 0, [header, ...sections, footer()].join("\n"))).source;
  return Object.entries(designs).map(([title, sections]) => [title, complete(sections)]);
}
