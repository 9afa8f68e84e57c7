// The part of this package that needs neither Yjs nor LevelDB, for modules that an unclaimed peer loads too.
export { defineCollection } from "./collection.ts";
export { canonicalJson } from "./content/canonical-json.ts";
