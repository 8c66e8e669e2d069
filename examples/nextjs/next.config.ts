import type { NextConfig } from "next";

export default { distDir: "dist", agentRules: false } satisfies NextConfig;
