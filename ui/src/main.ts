import "./style/index.css";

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
if (!complete) await import("./polyfills.ts");
await import("./page.tsx");
