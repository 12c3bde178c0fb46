import java.util.*;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaFilter;

/** Makes the calls from which web consoles build their pages, and prints each answer in short: AdminCalls BOOTSTRAP TOPIC GROUP. */
public class AdminCalls {
    static void call(String name, Callable<Object> call) throws Exception {
        try {
            System.out.println(name + ": " + call.call());
        } catch (ExecutionException e) {
            System.out.println(name + ": " + e.getCause().getClass().getSimpleName());
        }
    }

    public static void main(String[] args) throws Exception {
        String topic = args[1], group = args[2];
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", args[0]))) {
            var cluster = admin.describeCluster(new DescribeClusterOptions().includeAuthorizedOperations(true));
            var ids = cluster.nodes().get().stream().map(Node::id).toList();
            var controller = new ConfigResource(ConfigResource.Type.BROKER, cluster.controller().get().idString());
            var ofTopic = new ConfigResource(ConfigResource.Type.TOPIC, topic);
            var first = new TopicPartition(topic, 0);
            var withAll = new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true);

            call("brokers", ids::size);
            call("configs of a broker", () -> !admin.describeConfigs(List.of(controller)).all().get().get(controller).entries().isEmpty());
            call("features", () -> admin.describeFeatures().featureMetadata().get() != null);
            call("sizes of partitions", () -> admin.describeLogDirs(ids).allDescriptions().get().values().stream()
                .flatMap(dirs -> dirs.values().stream()).anyMatch(dir -> dir.replicaInfos().containsKey(first) && dir.replicaInfos().get(first).size() > 0));
            call("topics", () -> admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get().contains(topic));
            call("partitions", () -> admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().size());
            call("configs of a topic", () -> admin.describeConfigs(List.of(ofTopic), withAll).all().get().get(ofTopic).get("cleanup.policy").value());
            call("end offset", () -> admin.listOffsets(Map.of(first, OffsetSpec.latest())).all().get().get(first).offset());
            call("producers", () -> admin.describeProducers(List.of(first)).all().get().get(first).activeProducers().size());
            call("consumer groups", () -> admin.listGroups().all().get().stream().map(GroupListing::groupId).toList());
            call("members", () -> admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().size());
            call("committed offset", () -> admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().get(first).offset());
            call("ACLs", () -> admin.describeAcls(AclBindingFilter.ANY).values().get().size());
            call("quotas", () -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().size());
            call("KRaft quorum", () -> admin.describeMetadataQuorum().quorumInfo().get().voters().size());
            call("reassignments", () -> admin.listPartitionReassignments().reassignments().get());
        }
    }
}
