/**
 * All routes of a member that need no authentication, apart from the files of the UI and the manual, which contain no
 * mesh data. A test compares the route table with this list, so making a route public requires a line here.
 */
export const publicRoutes: readonly string[] = [
  // Liveness and readiness, without the reasons for a failure.
  "GET /healthz",
  "GET /readyz",
  // The node's status, the caller's login state, and logging in.
  "GET /api/v2/session",
  "POST /api/v2/session",
  // Resets an admin. The body must contain the emergency kit's key, and a code that proves access to the machine.
  "POST /api/v2/recovery",
  // An invited user chooses a password. The body must contain the invitation's token.
  "POST /api/v2/invitations/accept",
  "POST /api/v2/invitations/find",
  // A program without a login requests one, which a logged-in user approves.
  "POST /api/v2/terminal-logins",
  "GET /api/v2/terminal-logins/{id}",
  "GET /api/v2/oidc/login",
  "GET /api/v2/oidc/callback",
  // A node with a join token reports its address. The token must have signed the request.
  "POST /api/v2/enrolment/knock",
  // A new machine installs itself. The body must contain a join token.
  "POST /api/v2/installation/script",
  "POST /api/v2/installation/package",
  // A revoked node, which can no longer connect, asks for proof of its revocation. It must sign the request.
  "GET /api/v2/enrolment/revocation",
  // A machine with the same identity asks which run of the node this is. It must sign the request.
  "GET /api/v2/enrolment/sign-of-life",
  // The root certificate, which users install so that they can log in without a browser warning.
  "GET /api/v2/certificates/root",
  "GET /root.pem",
  "GET /root.crt",
];

/** The public routes of an unclaimed node, which has no others. */
export const publicSetupRoutes: readonly string[] = [
  "GET /healthz",
  "GET /readyz",
  "GET /api/v2/session",
  "POST /api/v2/setup",
  "POST /api/v2/setup/code",
  "POST /api/v2/setup/preview-backup",
  "POST /api/v2/setup/restore",
];
