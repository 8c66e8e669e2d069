// The styles of the choice of seats. They come with the script, so that a shop's copy of the page gets both from one build.

export const SEAT_STYLE = `
#seats fieldset { min-width: 0; padding: 0; border: 0 }
#seats legend { padding: 12px 0 6px }
#seats :is(select, input[type="search"], button) { min-height: 44px }
#seats :is(#choice, #chosen) { min-height: 62px; padding-top: 10px }
#chosen { display: flex; align-items: center }
.pair { display: grid; grid-template-columns: 1fr 1fr; gap: 8px }
.pair .option { align-content: start }
.field { display: grid; gap: 2px; min-width: 0; color: var(--soft); font-size: 14px }
.field :is(select, input) { width: 100%; min-width: 0; padding: 10px; font: inherit; font-size: 16px; color: var(--ink) }
.field select { text-overflow: ellipsis }
.field input { background: var(--card); border: 1px solid var(--line); border-radius: 10px }
#journey, #categories { margin-top: 12px }
#seat-list legend { color: var(--ink); font-weight: 600 }
#seat-list .pair { grid-template-columns: 5fr 2fr }
#seat-list button { width: 100% }
#rows-found { margin: 4px 0 8px; font-size: 13px }
#picked { display: flex; gap: 6px; margin: -4px; padding: 4px; overflow-x: auto }
#picked button { position: relative; flex: none; margin: 0; padding: 2px; border-color: var(--ink); text-align: start }
#picked button { padding-inline: 10px 26px; font-size: 13px; font-weight: 600; line-height: 17px }
#picked button::before { content: "×"; position: absolute; top: calc(50% - 9px); inset-inline-end: 9px; font-size: 16px }
#picked button::before { color: var(--soft) }
#picked button::after { content: attr(data-category); display: block; color: var(--soft); font-size: 12px; font-weight: 400 }
#seat-advice:not(:empty) { margin-top: 10px; padding: 10px 14px; border-radius: 10px; color: var(--ink) }
#seat-advice { background: linear-gradient(#f59e0b2b 0 0) var(--card) }
#seat-status { position: sticky; bottom: 88px }
:root:has(#seat-advice:not(:empty)) { scroll-padding-bottom: 180px }
#seats-said { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%) }

#plan { margin: 10px -22px 0; background: var(--bg); border-block: 1px solid var(--line) }
#plan > div { position: relative; display: flex; flex-direction: column }
#plan canvas { width: 100%; height: min(360px, 55vh); direction: ltr; cursor: pointer; user-select: none }
#plan-loading { position: absolute; inset: 40% 0 auto; text-align: center }
#plan-bar { display: flex; flex-wrap: wrap; justify-content: space-between; align-items: center; gap: 6px; padding: 8px 12px }
#plan-bar ul { display: flex; flex: 1 1 min-content; flex-wrap: wrap; gap: 0 10px; overflow-wrap: normal }
#plan-bar div { display: flex; flex: none; gap: 6px; margin-inline-start: auto }
#plan-bar button { min-width: 44px; margin: 0; padding: 8px 10px }
#plan-bar li { display: flex; align-items: center; gap: 5px; margin: 0 }

#seat-legend button { display: flex; align-items: center; gap: 10px; width: 100%; margin: 0; padding: 6px 12px; text-align: start }
#seat-legend button { flex-wrap: wrap; row-gap: 0; border-color: transparent }
#seat-legend button[aria-pressed="true"] { background: var(--bg); border-color: var(--soft) }
#seats-outside:not(:empty) { padding: 6px 12px; font-size: 14px }
#seat-legend b { max-width: max(45%, 10em); font-weight: 600; overflow-wrap: break-word }
#seat-legend small { flex: 1 0 auto; color: var(--soft); font-size: 13px }
#seat-legend button > span { margin-inline-start: auto; text-align: end; font-variant-numeric: tabular-nums }
#seat-legend span span { display: inline-block; white-space: pre-wrap }
.seated #go[data-price]:not([data-price=""])::after { content: " · " attr(data-price); unicode-bidi: isolate }

/* Without a bar the button floats over the plan, and has the colour of its seats. */
.seated:not(.with-bar) :is(#go, #sign-in) { box-shadow: 0 0 0 8px var(--card) }

@media (min-width: 600px) { #plan { margin-inline: -28px } }
@media (min-width: 900px) {
  body:has(.seated) { padding-block: 24px 0 }
  main.seated { position: relative; display: block; max-width: 1680px; min-height: calc(100vh - 24px) }
  main.seated { border-bottom: 0; border-radius: var(--radius) var(--radius) 0 0 }
  .seated > :is(#card, #picture) { width: 420px; margin-inline-start: auto }
  .seated #picture { height: 180px; min-height: 0 }
  #plan { position: absolute; inset: 0; inset-inline-end: 420px; margin: 0; border: 0; border-inline-end: 1px solid var(--line) }
  .seated:has(#ways:not([hidden])) #card { padding-bottom: 88px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { position: fixed; bottom: 15px; width: 364px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { z-index: 2; box-shadow: none }
  .seated:has(#ways:not([hidden])) #card::after { content: ""; position: fixed; bottom: 0; z-index: 1; width: 420px; height: 80px }
  .seated #card::after { margin-inline-start: -28px; background: var(--card); border-top: 1px solid var(--line) }
  #seats #seat-legend button { min-height: 38px }
  #picked { flex-wrap: wrap }
  #picked button { max-width: 100% }
  #plan > div { position: sticky; top: 0; height: calc(100vh - 25px) }
  #plan canvas { flex: 1; height: 0 }
}`;
