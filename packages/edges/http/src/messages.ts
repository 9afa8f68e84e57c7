// `@pi-controller/http/messages`: reading requests and reporting errors, for other edges that speak HTTP.
export { parseJson, readBytes } from "./http/body.ts";
export { clientGone, correlationIdOf, hasGivenUp, loggedProblem, methodNotAllowed } from "./http/problem.ts";
export { SpareSlots } from "./http/spare-slots.ts";
export { parseTarget } from "./routes/router.ts";
