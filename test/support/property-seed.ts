// A setup file for vitest. fast-check draws a new seed in every run by default, so the same commit could pass and then fail.
// Set SEED to explore other inputs. A failing property prints its seed.
import { configureGlobal } from "fast-check";

configureGlobal({ seed: Number(process.env["SEED"] ?? 1) });
