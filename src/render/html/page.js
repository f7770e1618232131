"use strict";
const RELOAD_MS = 30000;
const filter = document.getElementById("filter");
// The clock of the server minus ours.
let skewMs = 0;
let timer = 0;

/** @param {number} seconds @returns {string} */
function formatAge(seconds) {
  if (seconds < -60) return "in the future";
  if (seconds < 120) return `${Math.max(seconds, 0)} s ago`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min ago`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h ago`;
  return `${Math.floor(seconds / 86400)} days ago`;
}

function showAges() {
  for (const time of document.querySelectorAll("time")) {
    const seconds = Math.floor((Date.now() + skewMs - Date.parse(time.dateTime)) / 1000);
    time.textContent = formatAge(seconds);
    time.classList.toggle("stale", seconds > Number(time.dataset.stale));
    if (time.dataset.old) time.closest("[data-words]")?.classList.toggle("old", seconds > Number(time.dataset.old));
  }
}

function applyFilter() {
  if (!filter) return;
  const wanted = filter.value.toLowerCase().split(" ");
  for (const part of document.querySelectorAll("[data-words]")) {
    const words = part.dataset.words.toLowerCase();
    part.hidden = !wanted.every((word) => words.includes(word));
  }
  document.getElementById("nothing").hidden = document.querySelector("tr[data-words]:not([hidden])") !== null;
}

/** @returns {boolean} Whether a server has sent it. */
function showContent() {
  const now = document.querySelector("main").dataset.now;
  skewMs = now ? Date.parse(now) - Date.now() : 0;
  showAges();
  applyFilter();
  return Boolean(now);
}

async function reload() {
  try {
    // Not the whole address: fetch refuses one with a password.
    const answer = await fetch(location.origin + location.pathname + location.search, { signal: AbortSignal.timeout(RELOAD_MS) });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const main = page.querySelector("main[data-now]");
    const open = new Map([...document.querySelectorAll("details")].map((details) => [details.dataset.key, details.open]));
    for (const details of main.querySelectorAll("details")) details.open = open.get(details.dataset.key) ?? details.open;
    document.querySelector("main").replaceWith(main);
    document.title = page.title;
    document.getElementById("offline").hidden = true;
    showContent();
  } catch {
    document.getElementById("offline").hidden = false;
  }
  clearTimeout(timer);
  timer = setTimeout(reload, RELOAD_MS);
}

/** Stays on this page, which the link alone would leave. @param {MouseEvent} event */
async function checkNow(event) {
  const link = event.target.closest("a.check");
  if (!link) return;
  event.preventDefault();
  link.setAttribute("aria-busy", "true");
  // If it fails, so does the reload, which says so.
  await fetch(link.origin + link.pathname + link.search, { signal: AbortSignal.timeout(RELOAD_MS) }).catch(() => {});
  await reload();
}

if (filter) {
  filter.hidden = false;
  filter.value = new URLSearchParams(location.search).get("filter") ?? "";
  filter.addEventListener("input", applyFilter);
}
if (showContent()) timer = setTimeout(reload, RELOAD_MS);
document.addEventListener("click", checkNow);
setInterval(showAges, 5000);
