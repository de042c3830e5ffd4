// Runs the actions of the user, and shows their progress and results.
import m from "mithril";
import { text } from "./format.js";
import { reasonOf, refresh, refreshAfter, SOON_MS } from "./state.js";

const QUIET_MS = 500; // a shorter action shows no progress
const NOTICE_MS = 5000;

/**
 * By the labels of their buttons.
 * @type {Map<string, {beganMs: number, progress?: Progress}>}
 */
const running = new Map();
/** @type {{text: string, isError: boolean} | null} */ let notice = null;

/** Whether leaving the page would interrupt or hide long work. */
export const hasLongAction = () => [...running.values()].some((one) => one.progress);

/**
 * Runs an action unless one with this label is running. Shows the text that it returns, or its error.
 * @param {string} label @param {Action} action
 */
export async function act(label, action) {
  if (running.has(label)) return;
  const beganMs = Date.now();
  running.set(label, { beganMs });
  notice = null;
  const ticker = setInterval(m.redraw, QUIET_MS);
  const result = await action((progress) => running.has(label) && running.set(label, { beganMs, progress })).then(
    (done) => (done ? { text: done, isError: false } : null),
    (error) => ({ text: reasonOf(error), isError: true }),
  );
  clearInterval(ticker);
  running.delete(label);
  notice = result;
  const hide = () => {
    if (notice === result) notice = null;
    m.redraw();
  };
  if (result && !result.isError) setTimeout(hide, NOTICE_MS);
  m.redraw();
  refresh();
  // Some effects follow the response, such as a new member that catches up.
  refreshAfter(SOON_MS);
}

/**
 * Unlike `disabled`, this lets a button keep the focus.
 * @param {string} label
 */
export const whileRunning = (label) => ({ "aria-disabled": `${running.has(label)}` });

/**
 * The first click of a double click may finish its action before the second one arrives.
 * @param {MouseEvent} event
 */
export const isRepeatedClick = (event) => event.detail > 1;

/** @param {string} label @param {Action} action @param {Table} [attributes] */
export function button(label, action, attributes) {
  const onclick = (/** @type {MouseEvent} */ event) => void (isRepeatedClick(event) || act(label, action));
  return m("button[type=button]", { onclick, ...whileRunning(label), ...attributes }, label);
}

/**
 * Asks the user a question.
 * @param {(string | false | undefined)[]} lines empty ones are left out
 */
export const agrees = (...lines) => confirm(text(lines.filter(Boolean).join("\n")));

/**
 * Runs only if the user agrees.
 * @param {Question} question @param {Action} action @returns {Action}
 */
export const asking = (question, action) => async (report) => (agrees(typeof question === "string" ? question : await question()) ? action(report) : undefined);

export function noticesView() {
  const slow = [...running].filter(([, { beganMs }]) => Date.now() - beganMs >= QUIET_MS);
  return m("aside[aria-label=Notifications]",
    slow.map(([label, { beganMs, progress }]) => m(".toast.notice",
      `${label}: ${progress ? `${progress.text}, ` : ""}${Math.round((Date.now() - beganMs) / 1000)} s`,
      m("progress", { "aria-label": label, ...(progress?.total ? { max: progress.total, value: progress.done } : {}) }))),
    m("[role=status]", notice && m(".toast", { class: notice.isError ? "critical" : "good" },
      text(notice.text), m("button.plain[aria-label=Dismiss]", { onclick: () => (notice = null) }, "×"))));
}
