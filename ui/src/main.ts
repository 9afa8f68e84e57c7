import "./style/index.css";
import { prefetch } from "./start/prefetch.ts";

// Older supported browsers lack some features that the UI or its libraries use at import time.
const complete =
  "toSorted" in Array.prototype &&
  "findLast" in Array.prototype &&
  "groupBy" in Object &&
  "groupBy" in Map &&
  "hasOwn" in Object &&
  "withResolvers" in Promise &&
  "canParse" in URL &&
  "dispose" in Symbol &&
  "any" in AbortSignal;

const path = window.location.pathname.slice(new URL(document.baseURI).pathname.length);
const [section = ""] = path.split("/");
prefetch(section);
// No top-level await: the page imports from this file's chunk, so each would wait for the other.
void (complete ? Promise.resolve() : import("./polyfills.ts")).then(() => import("./page.tsx"));
