import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SinkWriter;
import org.apache.flink.api.connector.sink2.StatefulSinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.SupportsWriterState;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.connector.sink2.CommittableMessage;
import org.apache.flink.streaming.api.connector.sink2.SupportsPostCommitTopology;
import org.apache.flink.streaming.api.datastream.DataStream;

/**
 * MortalSink is a sink with two phases. If its file exists when a checkpoint is complete, it ends the process like kill -9,
 * before the sink commits what it has prepared for that checkpoint.
 */
class MortalSink<S extends Sink<T> & SupportsWriterState<T, W> & SupportsCommitter<C> & SupportsPostCommitTopology<C>, T, W, C>
    implements Sink<T>, SupportsWriterState<T, W>, SupportsCommitter<C>, SupportsPostCommitTopology<C> {
  private final S sink;
  private final String file;

  MortalSink(S sink, String file) {
    this.sink = sink;
    this.file = file;
  }

  @Override
  public Committer<C> createCommitter(CommitterInitContext context) throws IOException {
    Committer<C> committer = sink.createCommitter(context);
    return new Committer<C>() {
      @Override
      public void commit(Collection<CommitRequest<C>> prepared) throws IOException, InterruptedException {
        if (!prepared.isEmpty() && Files.exists(Path.of(file))) {
          Runtime.getRuntime().halt(137);
        }
        committer.commit(prepared);
      }

      @Override
      public void close() throws Exception {
        committer.close();
      }
    };
  }

  @Override
  public SinkWriter<T> createWriter(WriterInitContext context) throws IOException {
    return sink.createWriter(context);
  }

  @Override
  public StatefulSinkWriter<T, W> restoreWriter(WriterInitContext context, Collection<W> state) throws IOException {
    return sink.restoreWriter(context, state);
  }

  @Override
  public SimpleVersionedSerializer<W> getWriterStateSerializer() {
    return sink.getWriterStateSerializer();
  }

  @Override
  public SimpleVersionedSerializer<C> getCommittableSerializer() {
    return sink.getCommittableSerializer();
  }

  @Override
  public void addPostCommitTopology(DataStream<CommittableMessage<C>> committables) {
    sink.addPostCommitTopology(committables);
  }
}
