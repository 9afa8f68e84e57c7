import type { OwnIdentityPort } from "../routes/enrolment-routes.ts";

/** A machine that is alone with its identity. */
export const memoryIdentity: OwnIdentityPort = {
  answer: () => ({ sign: { text: "{}", signature: "A".repeat(86) }, dismissals: [] }),
};
