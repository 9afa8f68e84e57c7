// For `node --import`: loads the product as if the example of docs/internals/adding-a-feature.md were one of its kinds.
import { registerHooks } from "node:module";
import { kindsModule } from "../../scripts/workspace/generated-files.ts";

const { path, text } = kindsModule(["notes.kind.ts"]);

registerHooks({
  resolve: (specifier, context, next) =>
    next(specifier.replace("notes.kind.ts", "notes.example.ts"), context),
  load: (url, context, next) =>
    url.endsWith(`/${path}`) ? { format: "module", source: text, shortCircuit: true } : next(url, context),
});
