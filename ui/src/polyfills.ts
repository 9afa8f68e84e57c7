// Loaded only by browsers that fail the test in main.ts. The build reads from this file which features it may count on.
import "core-js/modules/es.array.find-last.js";
import "core-js/modules/es.array.find-last-index.js";
import "core-js/modules/es.array.to-reversed.js";
import "core-js/modules/es.array.to-sorted.js";
import "core-js/modules/es.array.to-spliced.js";
import "core-js/modules/es.array.with.js";
import "core-js/modules/es.map.group-by.js";
import "core-js/modules/es.object.group-by.js";
import "core-js/modules/es.promise.with-resolvers.js";
import "core-js/modules/es.symbol.dispose.js";
import "core-js/modules/web.url.can-parse.js";

// Not in core-js, which covers only the language.
/* oxlint-disable typescript/unbound-method -- these methods are only tested for, not called */
AbortSignal.any ??= (signals) => {
  const controller = new AbortController();
  for (const signal of signals) {
    if (signal.aborted) controller.abort(signal.reason);
    else
      signal.addEventListener("abort", () => controller.abort(signal.reason), { signal: controller.signal });
  }
  return controller.signal;
};

AbortSignal.timeout ??= (delayMs) => {
  const controller = new AbortController();
  setTimeout(() => controller.abort(new DOMException("The operation timed out", "TimeoutError")), delayMs);
  return controller.signal;
};

AbortSignal.prototype.throwIfAborted ??= function (this: AbortSignal): void {
  if (this.aborted) throw this.reason ?? new DOMException("The operation was aborted", "AbortError");
};
