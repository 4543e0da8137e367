//! Finds cycles with Tarjan's strongly connected components algorithm. It uses an explicit stack,
//! because a journey may be 1,000 steps deep.

/// The strongly connected components that contain a cycle. `edges` is the adjacency list.
pub(crate) fn cycles(edges: &[Vec<usize>]) -> Vec<Vec<usize>> {
    let mut search = Search {
        edges,
        order: vec![None; edges.len()],
        low: vec![0; edges.len()],
        is_open: vec![false; edges.len()],
        open: Vec::new(),
        n_seen: 0,
        found: Vec::new(),
    };
    for root in 0..edges.len() {
        if search.order[root].is_none() {
            search.visit(root);
        }
    }
    let mut found = search.found;
    found.retain(|members| members.len() > 1 || edges[members[0]].contains(&members[0]));
    found.sort();
    found
}

struct Search<'e> {
    edges: &'e [Vec<usize>],
    order: Vec<Option<usize>>,
    low: Vec<usize>,
    is_open: Vec<bool>,
    open: Vec<usize>,
    n_seen: usize,
    found: Vec<Vec<usize>>,
}

impl Search<'_> {
    fn visit(&mut self, root: usize) {
        let mut path = vec![(root, 0)];
        self.enter(root);
        while let Some((vertex, edge_idx)) = path.last_mut() {
            let (vertex, next) = (*vertex, self.edges[*vertex].get(*edge_idx).copied());
            *edge_idx += 1;
            match next {
                Some(to) => match self.order[to] {
                    None => {
                        self.enter(to);
                        path.push((to, 0));
                    }
                    Some(order) if self.is_open[to] => {
                        self.low[vertex] = self.low[vertex].min(order);
                    }
                    Some(_) => {}
                },
                None => {
                    path.pop();
                    if let Some((parent, _)) = path.last() {
                        self.low[*parent] = self.low[*parent].min(self.low[vertex]);
                    }
                    self.leave(vertex);
                }
            }
        }
    }

    fn enter(&mut self, vertex: usize) {
        self.order[vertex] = Some(self.n_seen);
        self.low[vertex] = self.n_seen;
        self.n_seen += 1;
        self.open.push(vertex);
        self.is_open[vertex] = true;
    }

    fn leave(&mut self, vertex: usize) {
        if Some(self.low[vertex]) != self.order[vertex] {
            return;
        }
        let from = self.open.iter().position(|open| *open == vertex);
        let mut members = self
            .open
            .split_off(from.expect("a vertex is open until its group is found"));
        for member in &members {
            self.is_open[*member] = false;
        }
        members.sort_unstable();
        self.found.push(members);
    }
}
