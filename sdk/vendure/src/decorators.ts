// The decorators of Vendure's own copy of @nestjs/graphql. In a shop with TypeScript 7, npm installs that package inside Vendure's folder,
// where an import would not find it. As a peer dependency it would conflict with that TypeScript.

import { createRequire } from "node:module";
import type * as Nest from "@nestjs/graphql";

const nest: typeof Nest = createRequire(require.resolve("@vendure/core"))("@nestjs/graphql");

export const { Args, Mutation, Parent, Query, ResolveField, Resolver } = nest;
