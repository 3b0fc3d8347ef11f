// 0.4: decoding commands from a growing buffer.

/// The server's end of one connection: a decoder, its buffer, and a trace of the results.
struct Server<'a> {
    trace: &'a mut Trace,
    now: Millis,
    limits: lab::Limits,
    decoder: lab::CommandDecoder,
    buffer: Vec<u8>,
    closed: bool,
}

impl<'a> Server<'a> {
    fn new(trace: &'a mut Trace, limits: lab::Limits) -> Server<'a> {
        let now = trace.now();
        Server { trace, now, limits, decoder: lab::CommandDecoder::new(), buffer: Vec::new(), closed: false }
    }

    /// Receives one piece, traced as `shown`, and runs every command that is now complete.
    fn receive_as(&mut self, shown: String, piece: &[u8]) -> Result<(), Broken> {
        self.now += Millis(1);
        self.trace.message(self.now, "client", "server", &shown);
        self.buffer.extend_from_slice(piece);
        loop {
            if self.closed {
                return Ok(());
            }
            let decode = || self.decoder.decode(&self.buffer, &self.limits);
            match score::with_input(format_args!("decode, after {shown} has arrived"), decode) {
                Ok(None) => break,
                Ok(Some(taken)) => self.run(taken)?,
                Err(error) => {
                    self.trace.message(self.now, "server", "client", format!("-ERR Protocol error: {error}"));
                    self.closed = true;
                }
            }
        }
        if self.decoder.memory() > 1024 + 64 * self.buffer.len() {
            return broken(
                "A length is a claim: memory grows with what has arrived, not with what was announced.",
                "the decoder reserved memory for arguments that were only announced",
            );
        }
        Ok(())
    }

    fn receive(&mut self, piece: &[u8]) -> Result<(), Broken> {
        self.receive_as(quoted(piece), piece)
    }

    fn run(&mut self, taken: usize) -> Result<(), Broken> {
        if taken == 0 {
            return broken(
                "When a command is complete, `position` is after its last argument.",
                "decode returned a command of 0 bytes",
            );
        }
        if taken > self.buffer.len() {
            return broken(
                "A command is complete when the CR LF after its last argument has arrived.",
                format!(
                    "decode returned a command of {taken} bytes, and {} bytes have arrived",
                    self.buffer.len()
                ),
            );
        }
        let args = self.decoder.args(&self.buffer);
        let shown = match show_command(args.iter()) {
            _ if args.is_empty() => "(no arguments)".to_string(),
            long if long.len() > 60 => format!("{}…", long.chars().take(20).collect::<String>()),
            command => command,
        };
        self.trace.note(self.now, Some("server"), format!("{shown} in {taken} bytes"));
        self.buffer.drain(..taken);
        Ok(())
    }
}

fn commands(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::new("commands");
    trace.host("client");
    trace.host("server");

    let mut server = Server::new(trace, lab::Limits::DEFAULT);
    server.receive(b"*2\r\n$4\r\nECHO\r\n$5\r\nhello\r\n")?;
    server.receive(b"*1\r\n$4\r\nPING")?;
    server.receive(b"\r\n")?;
    // Split inside a count, inside a length, inside an argument, and before and inside its CR LF.
    for piece in [
        &b"*"[..],
        b"3",
        b"\r\n",
        b"$3\r\nSE",
        b"T",
        b"\r\n$",
        b"4\r\nname\r",
        b"\n$6\r\nvalue",
        b"1",
        b"\r",
        b"\n",
    ] {
        server.receive(piece)?;
    }
    // Three commands at once, and the start of a fourth.
    server
        .receive(b"*1\r\n$4\r\nPING\r\n*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n*1\r\n$4\r\nPING\r\n*2\r\n$3\r\nGE")?;
    server.receive(b"T\r\n$4\r\nname\r\n")?;
    // An argument is delimited by its length, so it may contain any bytes.
    server.receive(b"*3\r\n$3\r\nSET\r\n$4\r\n\r\n$3\r\n$14\r\n*1\r\n$4\r\nPING\r\n\r\n")?;
    // Split after the length, to catch a decoder that forgets it and reads the argument as a length.
    server.receive(b"*2\r\n$4\r\nECHO\r\n$14\r\n")?;
    server.receive(b"*1\r\n$4\r\nPI")?;
    server.receive(b"NG\r\n\r\n")?;
    server.receive(b"*2\r\n$0\r\n\r\n$0\r\n\r\n")?;
    server.receive(b"*0\r\n*1\r\n$4\r\nPING\r\n")?;
    let big = [&b"*2\r\n$4\r\nECHO\r\n$70000\r\n"[..], &[b'x'; 69_000]].concat();
    server.receive_as("\"*2\\r\\n$4\\r\\nECHO\\r\\n$70000\\r\\nxxx…\" (69000 x)".into(), &big)?;
    server.receive_as("\"…xxx\\r\\n\" (1000 x)".into(), &[&[b'x'; 1000][..], b"\r\n"].concat())?;

    server.trace.note(server.now, None, "another connection: lengths without the bytes that they announce");
    let mut server = Server::new(trace, lab::Limits::DEFAULT);
    server.receive(b"*1000000\r\n")?;
    server.receive(b"$500000000\r\n")?;
    server.receive(b"x")?;

    server.trace.note(server.now, None, "another connection: an argument that is not a bulk string");
    let mut server = Server::new(trace, lab::Limits::DEFAULT);
    server.receive(b"*2\r\n$4\r\nPING\r\n+x\r\n")?;

    server.trace.note(server.now, None, "another connection: a length that is not a number");
    let mut server = Server::new(trace, lab::Limits::DEFAULT);
    server.receive(b"*1\r\n$long\r\n")?;

    let tight = lab::Limits { inline: 16, ..lab::Limits::DEFAULT };
    server.trace.note(
        server.now,
        None,
        "another connection: a count that does not end, with lines limited to 16 bytes",
    );
    let mut server = Server::new(trace, tight);
    server.receive(b"*111111111111111")?;
    server.receive(b"1")?;

    server.trace.note(
        server.now,
        None,
        "another connection: a length that does not end, with lines limited to 16 bytes",
    );
    let mut server = Server::new(trace, tight);
    server.receive(b"*2\r\n$31\r\nlonger than a line may be, yes.\r\n$1")?;
    server.receive(b"11111111111111")?;
    server.receive(b"1")?;

    server.trace.note(server.now, None, "another connection: the same count with its end, in one piece");
    let mut server = Server::new(trace, tight);
    server.receive(b"*1111111111111111\r\n")?;
    Ok(())
}

fn random_commands(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::new("commands");
    let mut rng = Rng::new(seed);
    let mut bytes = Vec::new();
    // Split anywhere except between the CR and LF of a line, which exercise 0.2 tests.
    let mut cuts = Vec::new();
    for _ in 0..rng.between(1, 4) {
        let count = rng.between(1, 4);
        head(&mut bytes, &mut cuts, b'*', count);
        for _ in 0..count {
            let argument = random_bytes(12, &mut rng);
            head(&mut bytes, &mut cuts, b'$', argument.len() as u64);
            cuts.extend(bytes.len()..=bytes.len() + argument.len() + 2);
            bytes.extend_from_slice(&argument);
            bytes.extend_from_slice(b"\r\n");
        }
    }
    let mut server = Server::new(trace, lab::Limits::DEFAULT);
    for piece in cut(&bytes, &cuts, &mut rng) {
        server.receive(piece)?;
    }
    Ok(())
}

/// Writes a line such as `*3`, and records where it may be split.
fn head(bytes: &mut Vec<u8>, cuts: &mut Vec<usize>, kind: u8, number: u64) {
    let line = format!("{}{number}", char::from(kind));
    cuts.extend(bytes.len()..=bytes.len() + line.len());
    bytes.extend_from_slice(line.as_bytes());
    bytes.extend_from_slice(b"\r\n");
}
