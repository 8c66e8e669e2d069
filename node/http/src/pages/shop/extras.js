// The script that the page loads only when it needs it. It is served as `seats.js`, the name that fronts and shops' copies know.

export { startProof } from "./proof/start.js";
export { startSeats } from "./seats/start.js";
