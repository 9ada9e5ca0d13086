"use strict";
// Replaces the content with a fresh copy, and keeps the filter, the scroll positions and the focus.
const REFRESH_MS = 5000;
const TIMEOUT_MS = 10000;
const filter = document.getElementById("filter");
const offline = document.getElementById("offline");

function applyFilter() {
  const wanted = filter.value.trim().toLowerCase();
  for (const row of document.querySelectorAll("tr[data-topic]")) {
    row.hidden = !row.dataset.topic.toLowerCase().includes(wanted);
  }
}

function show(page) {
  const focused = document.activeElement.id;
  const positions = [...document.querySelectorAll(".scroll")].map(box => [box.id, box.scrollLeft, box.scrollTop]);
  for (const part of ["main", "#identity"]) {
    document.querySelector(part).replaceChildren(...page.querySelector(part).childNodes);
  }
  applyFilter();
  for (const [id, left, top] of positions) {
    document.getElementById(id)?.scrollTo(left, top);
  }
  document.getElementById(focused)?.focus({preventScroll: true});
}

async function refresh() {
  // A selection means that someone is copying a remedy.
  const selecting = !getSelection().isCollapsed && document.querySelector("main").contains(getSelection().anchorNode);
  if (!document.hidden && !selecting) {
    try {
      const response = await fetch(location.pathname, {signal: AbortSignal.timeout(TIMEOUT_MS)});
      if (response.ok) {
        show(new DOMParser().parseFromString(await response.text(), "text/html"));
      }
      offline.hidden = response.ok;
    } catch (unreachable) {
      offline.hidden = false;
    }
  }
  setTimeout(refresh, REFRESH_MS);
}

filter.hidden = false;
filter.addEventListener("input", applyFilter);
setTimeout(refresh, REFRESH_MS);
