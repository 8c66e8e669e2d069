// The styles of the choice of seats. They come with the script, so that a shop's copy of the page gets both from one build.

export const SEAT_STYLE = `
:root { --seat-gone: #c9cbc8; --seat-chosen: #f59e0b; --on-chosen: #1b1d22 }
@media (prefers-color-scheme: dark) { :root { --seat-gone: #444853 } }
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
#picked button { flex: none; margin: 0; padding: 8px; font-size: 13px; font-weight: 600; border: 2px solid var(--seat-chosen) }
#picked button::after { content: "×"; margin-left: 8px; color: var(--soft) }
#seat-advice:not(:empty) { margin-top: 10px; padding: 10px 14px; border-radius: 10px; color: var(--ink) }
#seat-advice { background: linear-gradient(#f59e0b2b 0 0) var(--card) }
#seat-status { position: sticky; bottom: 82px }
#seats-said { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%) }

#plan { margin: 14px -22px 0; background: var(--bg); border-block: 1px solid var(--line) }
#plan > div { position: relative; display: flex; flex-direction: column }
#plan canvas { width: 100%; height: min(320px, 55vh); color: var(--soft); cursor: pointer; user-select: none }
#plan-loading { position: absolute; inset: 40% 0 auto; text-align: center }
#plan-bar { display: flex; justify-content: space-between; align-items: center; gap: 6px; padding: 8px 12px }
#plan-bar ul { display: flex; flex-wrap: wrap; gap: 0 10px }
#plan-bar div { display: flex; flex: none; gap: 6px }
#plan-bar button { min-width: 44px; margin: 0; padding: 8px 10px }
#plan-bar li { display: flex; align-items: center; gap: 5px; margin: 0 }
#plan-bar li::before { content: ""; width: 14px; height: 14px; border-radius: 50%; font: 10px/14px system-ui; text-align: center }
#plan-bar #seatFree::before { background: var(--readable) }
#plan-bar #seatGone::before { background: var(--seat-gone); scale: 0.65 }
#plan-bar #seatChosen::before { content: "✓" / ""; color: var(--on-chosen); background: var(--seat-chosen) }
#plan-bar #seatMine::before { content: "★" / ""; color: var(--card); background: var(--ink) }

/* Without a bar the button floats over the plan, and has the colour of its seats. */
.seated:not(.with-bar) :is(#go, #sign-in) { box-shadow: 0 0 0 8px var(--card) }

@media (min-width: 600px) { #plan { margin-inline: -28px } }
@media (min-width: 900px) {
  body:has(.seated) { padding-block: 24px 0 }
  main.seated { position: relative; display: block; max-width: 1200px; min-height: calc(100vh - 24px) }
  main.seated { border-bottom: 0; border-radius: var(--radius) var(--radius) 0 0 }
  .seated > :is(#card, #picture) { width: 420px; margin-left: auto }
  .seated #picture { height: 180px; min-height: 0 }
  #plan { position: absolute; inset: 0 420px 0 0; margin: 0; border: 0; border-right: 1px solid var(--line) }
  .seated:has(#ways:not([hidden])) #card { padding-bottom: 88px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { position: fixed; bottom: 15px; width: 364px }
  .seated:has(#ways:not([hidden])) :is(#go, #sign-in) { box-shadow: 0 0 0 12px var(--card), 0 3px 0 12px var(--card) }
  #picked { flex-wrap: wrap }
  #plan > div { position: sticky; top: 0; height: calc(100vh - 25px) }
  #plan canvas { flex: 1; height: 0 }
}`;
