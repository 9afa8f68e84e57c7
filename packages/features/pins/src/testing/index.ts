// Nodes with pins and test users, for the tests of other packages. Not imported by production code.
export { desiredCollection, reservationsCollection } from "../collections.ts";
export { compareTokens } from "../ledger/token.ts";
export { EnforcedSettings } from "../settings/enforced-settings.ts";
export { exchangeFixture, OWNER } from "./exchange.fixture.ts";
export { GpioMesh, type GpioMeshOptions, type GpioPeer, nodeIdOf, startGpioMesh } from "./gpio-mesh.ts";
export * from "./gpio-samples.ts";
export * from "./memory-gpio.ts";
export { testLimits } from "./test-limits.ts";
export { contextOf, evidence, requesterOf, rivals, signatures } from "./test-users.ts";
