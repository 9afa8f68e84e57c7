// Loaded only by browsers that lack one of these features.
import "core-js/modules/es.array.find-last.js";
import "core-js/modules/es.array.to-reversed.js";
import "core-js/modules/es.array.to-sorted.js";
import "core-js/modules/es.map.group-by.js";
import "core-js/modules/es.object.group-by.js";
import "core-js/modules/es.object.has-own.js";
import "core-js/modules/es.promise.with-resolvers.js";
import "core-js/modules/es.symbol.dispose.js";
import "core-js/modules/web.url.can-parse.js";

// Not in core-js, which covers only the language.
if (!("any" in AbortSignal)) Object.assign(AbortSignal, { any });

function any(signals: Iterable<AbortSignal>): AbortSignal {
  const controller = new AbortController();
  for (const signal of signals) {
    if (signal.aborted) controller.abort(signal.reason);
    else
      signal.addEventListener("abort", () => controller.abort(signal.reason), { signal: controller.signal });
  }
  return controller.signal;
}
