// The rush on the start page. It keeps no state of its own: it draws what `holdfast dev` reports.

/** @typedef {{ sold: number, twice: number, lost: number, checked: number[], findings: string[] }} Verdict */
/** @typedef {{ name: string, verdict?: Verdict, reason?: string }} Phase */
/** @typedef {"second" | "arrived" | "paid" | "refused" | "kills" | "median_wait_seconds" | "longest_wait_seconds"} Figure */
/** @typedef {Record<Figure, number> & { phase: Phase, seats: string, orders: Record<number, Record<number, number>> }} Progress */
/** @typedef {{ roles: [number, string][], can_kill: boolean }} Nodes */

const BUSY_POLL_MS = 250;
const IDLE_POLL_MS = 1000;
const CHART_SECONDS = 32;
// In the units of the seating plan.
const VIEW = { left: -2620, top: -720, width: 5240, height: 3340 };
const SEAT_RADIUS = 13.5;
const NODE_COLOURS = ["#fbbf24", "#2dd4bf", "#a5a0ff"];
/** @type {Record<string, string | undefined>} */
const MARK_COLOURS = { ".": "#39425e", h: "#ffffff", "!": "#ff3355" };

const element = (/** @type {string} */ id) => /** @type {HTMLElement} */ (document.getElementById(id));
const number = (/** @type {number} */ value) => value.toLocaleString("en");
const duration = (/** @type {number} */ seconds) => (seconds < 1 ? `${Math.ceil(seconds * 1000)} ms` : `${seconds.toFixed(1)} s`);
const colourOf = (/** @type {number} */ node) => NODE_COLOURS[(node % 10) % NODE_COLOURS.length];
const canvas = /** @type {HTMLCanvasElement} */ (element("seats"));

/** @type {[number, number][]} */
let places = [];
/** @type {Progress | undefined} */
let progress;
/** @type {Nodes} */
let nodes = { roles: [], can_kill: false };
let drawn = "";
let isConnected = true;
let isPressed = false;

const isRunning = () => ["selling", "checking"].includes(progress?.phase.name ?? "");
const nodeThatIs = (/** @type {string} */ wanted) => nodes.roles.find(([, role]) => role === wanted)?.[0];
const isSound = (/** @type {Verdict} */ { twice, lost, findings }) => twice + lost + findings.length === 0;

/** Leaves equal text alone, so that a screen reader does not repeat it. @param {Element | null} target @param {string} text */
function write(target, text) {
  if (target && target.textContent !== text) target.textContent = text;
}

/** Paints only the seats that have changed, because the nodes need the processor. @param {Progress} progress */
function drawHall({ seats }) {
  const width = Math.round(canvas.clientWidth * Math.max(2, devicePixelRatio));
  const scale = width / VIEW.width;
  const pen = canvas.getContext("2d");
  if (!pen || (width === canvas.width && seats === drawn)) return;
  if (width !== canvas.width || seats.lastIndexOf(".") > drawn.lastIndexOf(".")) {
    Object.assign(canvas, { width, height: Math.round(VIEW.height * scale) });
    drawn = "";
  }
  pen.setTransform(scale, 0, 0, scale, -VIEW.left * scale, -VIEW.top * scale);
  for (const [seat, [x, y]] of places.entries()) {
    if (seats[seat] === drawn[seat]) continue;
    pen.fillStyle = MARK_COLOURS[seats[seat]] ?? colourOf(Number(seats[seat]));
    pen.beginPath();
    pen.arc(x, y, SEAT_RADIUS, 0, 2 * Math.PI);
    pen.fill();
  }
  drawn = seats;
}

/** @param {Progress} progress */
function drawNodes({ orders, second, phase }) {
  const [list, template] = [element("nodes"), /** @type {HTMLTemplateElement} */ (element("node"))];
  const all = Object.values(orders).flatMap((seconds) => Object.entries(seconds));
  const [end, most] = [Math.max(CHART_SECONDS, ...all.map(([at]) => Number(at) + 1)), Math.max(1, ...all.map(([, count]) => count))];
  for (const [position, [id, role]] of nodes.roles.entries()) {
    if (!list.children[position]) list.append(template.content.cloneNode(true));
    const [card, own] = [/** @type {HTMLElement} */ (list.children[position]), orders[id] ?? {}];
    const total = Object.values(own).reduce((sum, count) => sum + count, 0);
    card.dataset.role = role;
    card.style.setProperty("--node", colourOf(id));
    write(card.querySelector(".name"), `Node ${id}`);
    write(card.querySelector(".role"), role);
    write(card.querySelector(".rate b"), number(phase.name === "selling" ? (own[second - 1] ?? 0) : total));
    write(card.querySelector(".rate span"), phase.name === "selling" ? "orders/s" : "orders");
    card.querySelector("svg")?.setAttribute("viewBox", `0 ${-most} ${end} ${most}`);
    const bars = Object.entries(own).map(([at, count]) => `M${at} 0v${-count}h.75V0z`);
    card.querySelector("path")?.setAttribute("d", bars.join(""));
  }
}

/** What happens now, and what to do next. @param {Progress} progress */
function story({ phase: { name, verdict, reason }, kills, seats }) {
  const [dead, leader] = [nodeThatIs("dead"), nodeThatIs("leader")];
  if (!isConnected) return "The demo does not respond. Is it still running in your terminal?";
  if (name === "failed") return `The sale could not begin: ${reason}`;
  if (name === "checking") return "Comparing every buyer’s receipt with every node…";
  if (verdict && !isSound(verdict)) return `The check has failed.${seats.includes("!") ? " Red seats are affected." : ""}`;
  if (dead && 2 * nodes.roles.filter(([, role]) => role !== "dead").length <= nodes.roles.length) {
    return "Too few nodes are left for a majority, so nothing is sold. Bring them back.";
  }
  if (dead && !leader) return `Node ${dead} is dead. The others are electing a leader…`;
  if (dead) return `Node ${dead} is dead. Node ${leader} leads${name === "selling" ? ", and the sale goes on" : ""}.`;
  if (verdict) {
    const despite = kills ? `, although you killed ${kills > 1 ? `${kills} leaders` : "the leader"}` : "";
    return `Every receipt is on ${verdict.checked.length > 1 ? `all ${verdict.checked.length} nodes` : "the node"}${despite}.`;
  }
  if (name === "idle") return "The hall is empty, and the crowd is at the door.";
  if (!seats.includes(".")) return "Sold out. The last buyers are turned away.";
  if (nodeThatIs("waiting")) return `Node ${nodeThatIs("waiting")} is catching up…`;
  return `The crowd is here, and every node is up.${nodes.can_kill && !kills ? " Now kill the leader." : ""}`;
}

/** @param {Progress} progress */
function drawCounts({ phase: { verdict }, seats, arrived, paid, refused, median_wait_seconds, longest_wait_seconds }) {
  write(element("sold"), number(verdict?.sold ?? seats.replace(/\D/g, "").length));
  for (const name of /** @type {const} */ (["twice", "lost"])) {
    // A zero would claim too much while a node is unchecked.
    const isKnown = verdict && (verdict[name] > 0 || verdict.checked.length === nodes.roles.length);
    write(element(name), isKnown ? number(verdict[name]) : "?");
  }
  element("rush").dataset.verdict = !verdict ? "" : isSound(verdict) ? "sound" : "faulty";
  const buyers = `${number(arrived)} buyers: ${number(paid)} paid, ${number(refused)} turned away.`;
  const waits = `Wait for seats: median ${duration(median_wait_seconds)}, longest ${duration(longest_wait_seconds)}.`;
  write(element("buyers"), arrived ? `${buyers}\n${waits}` : "At the end, each receipt is compared with every node.");
  write(element("findings"), verdict?.findings.join("\n") ?? "");
}

function draw() {
  if (!progress) return;
  drawHall(progress);
  drawNodes(progress);
  drawCounts(progress);
  write(element("story"), story(progress));
  write(element("send"), progress.phase.verdict ? "Send another crowd" : "Send the crowd");
  const usable = { send: !isRunning(), kill: nodes.can_kill && progress.phase.name !== "checking", revive: nodeThatIs("dead") };
  // Unlike `disabled`, this keeps the keyboard's focus.
  for (const [id, isUsable] of Object.entries(usable)) element(id).ariaDisabled = String(!isUsable || isPressed || !isConnected);
}

/** @param {string} name @param {string} [method] */
async function call(name, method) {
  const response = await fetch(`/demo/${name}`, { method, cache: "no-store" });
  if (!response.ok) throw new Error(await response.text());
  return response;
}

async function readProgress() {
  if (!places.length) places = (await (await call("hall")).json()).rows.flatMap((/** @type {{ at: number[][] }} */ row) => row.at);
  progress = await (await call("rush")).json();
}

async function readNodes() {
  nodes = await (await call("nodes")).json();
}

/** @param {() => Promise<void>} read @param {number} busyMs */
async function poll(read, busyMs) {
  if (!document.hidden) {
    isConnected = await read().then(
      () => true,
      () => false,
    );
    draw();
  }
  setTimeout(poll, isRunning() ? busyMs : IDLE_POLL_MS, read, busyMs);
}

for (const [id, name] of Object.entries({ send: "rush", kill: "kill", revive: "revive" })) {
  element(id).onclick = async () => {
    if (element(id).ariaDisabled === "true") return;
    isPressed = true;
    write(element("refusal"), "");
    draw();
    await call(name, "POST")
      .then(id === "send" ? readProgress : readNodes)
      .catch((error) => write(element("refusal"), error.message));
    isPressed = false;
    draw();
  };
}

// Separately, so that a node that responds slowly does not stop the picture.
poll(readProgress, BUSY_POLL_MS);
poll(readNodes, 2 * BUSY_POLL_MS);

export {};
