// What tests of whole peers forge with. No program imports it.

export { makeJwt } from "../tokens/access-jwt.ts";
export { signDelegation } from "../tokens/jws.ts";
