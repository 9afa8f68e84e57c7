import * as z from "zod";

// The Content-Security-Policy forbids eval, and zod's probe for it would be reported as a violation. Import this first,
// because zod probes when a schema is created.
z.config({ jitless: true });
