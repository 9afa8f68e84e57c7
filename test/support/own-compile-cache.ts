// A setup file for vitest. The programs that a test starts must not inherit the test runner's compile cache: the peer and pictl
// choose their own, as they do for users.
delete process.env.NODE_COMPILE_CACHE;
