//! The program `holdfast`.

use std::process::ExitCode;

/// With the C library's allocator a node spends a fifth of its time on allocating. This one also asks for huge pages: orders are read in
/// random order, and the addresses of small pages would not fit into a core's address cache (TLB).
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    holdfast_node::cli::main()
}
