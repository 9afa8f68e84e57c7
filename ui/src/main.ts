import "./style/index.css";
import { earlyStart } from "./start/early-start.ts";

// A browser that has these has everything in polyfills.ts.
const complete =
  "toSorted" in [] &&
  "groupBy" in Map &&
  "withResolvers" in Promise &&
  "dispose" in Symbol &&
  "any" in AbortSignal;

// Running the application would delay the early screen. But from the worker's cache, it is ready before the node has answered.
const turn = navigator.serviceWorker?.controller ? undefined : earlyStart?.screen.drawn;
// No top-level await: the page imports from this file's chunk, so each would wait for the other.
void Promise.all([turn, complete || import("./polyfills.ts")])
  .then(() => import("./page.tsx"))
  .catch((error: unknown) => {
    earlyStart?.screen.remove();
    throw error;
  });
