// Lets tests of whole peers forge credentials. The product does not import it.

export { makeJwt } from "../tokens/access-jwt.ts";
export { signDelegation } from "../tokens/jws.ts";
