// The product code that fills the peers' data directories. It is bundled, because its sources take seconds to load.
export { prepareForStandIn } from "../../test/k3s/simulated-machine.ts";
export { seedDemo } from "./seed.ts";
